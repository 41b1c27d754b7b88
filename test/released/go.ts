import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { partsOf } from "./parts.js";
import type { Surface, Trait } from "./surface.js";

const FOLDER = "clients/go";

/** The Go package's exports: fields with their positions, and functions with their parameter types. */
export function goSurface(): Surface {
  const surface = new Map<string, readonly Trait[]>();
  for (const file of readdirSync(FOLDER).filter((name) => /(?<!_test)\.go$/.test(name))) {
    const text = readFileSync(join(FOLDER, file), "utf8");
    for (const [, name = "", body = ""] of text.matchAll(/^type ([A-Z]\w*)(?:\[.*\])? struct \{\n([\s\S]*?)^\}/gm)) {
      surface.set(name, []);
      for (const [at, [field, type]] of fieldsOf(body).entries()) {
        if (/^[A-Z]/.test(field)) surface.set(`${name}.${field}`, [`type=${type}`, `at=${at}`]);
      }
    }
    for (const [, name = "", type = ""] of text.matchAll(/^type ([A-Z]\w*) (?!struct)(.+)$/gm)) {
      surface.set(name, [`type=${type}`]);
    }
    for (const [, name = "", value = ""] of text.matchAll(/^\t([A-Z]\w*) +\w+ += (".*")$/gm)) {
      surface.set(name, [`value=${value}`]);
    }
    for (const [, owner, name = "", parameters = "", result = ""] of text.matchAll(
      /^func (?:\(\w+ \*?([A-Z]\w*)\) )?([A-Z]\w*)(?:\[.*\])?\(([\s\S]*?)\) ?(.*?) ?\{.*$/gm,
    )) {
      const types = typedParts(partsOf(parameters)).map(([, type]) => type);
      surface.set(owner === undefined ? name : `${owner}.${name}`, [`type=(${types.join(", ")}) ${result}`]);
    }
  }
  return surface;
}

function fieldsOf(body: string): readonly (readonly [string, string])[] {
  const lines = body.split("\n").map((line) => line.replace(/\s*\/\/.*$/, "").trim());
  return lines.flatMap((line) => {
    const [, names = "", type = ""] = /^(\w+(?:, \w+)*) +(.+)$/.exec(line) ?? (line === "" ? [] : ["", line, line]);
    return partsOf(names).map((name) => [name.replace(/^\*/, ""), type] as const);
  });
}

/** `a, b string` gives both the same type. */
function typedParts(parts: readonly string[]): readonly (readonly [string, string])[] {
  let type = "";
  return parts
    .toReversed()
    .map((part) => {
      const [name = "", ...own] = part.split(" ");
      if (own.length > 0) type = own.join(" ");
      return [name, type] as const;
    })
    .toReversed();
}
