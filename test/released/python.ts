import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { partsOf } from "./parts.js";
import type { Surface, Trait } from "./surface.js";

const FOLDER = "clients/python/src/folio_numbers";

interface Class {
  readonly name: string;
  readonly bases: readonly string[];
  readonly isRecord: boolean;
  readonly body: string;
}

/** The classes of the Python client: fields of records and options, and the parameters of methods. */
export function pythonSurface(): Surface {
  const files = readdirSync(FOLDER).filter((name) => name.endsWith(".py"));
  const texts = files.map((name) => readFileSync(join(FOLDER, name), "utf8"));
  const classes = new Map(texts.flatMap(classesIn).map((one) => [one.name, one]));
  const surface = new Map<string, readonly Trait[]>();
  for (const name of publicNames(texts, classes)) {
    const found = classes.get(name);
    surface.set(name, []);
    if (found !== undefined) for (const [member, traits] of membersOf(found, classes)) surface.set(member, traits);
  }
  return surface;
}

/** The package's exports, and its methods' keyword arguments. */
function publicNames(texts: readonly string[], classes: ReadonlyMap<string, Class>): readonly string[] {
  const exported = /__all__ = \[([^\]]*)\]/.exec(texts.join("\n"))?.[1] ?? "";
  const names = [...exported.matchAll(/"(\w+)"/g)].map(([, name = ""]) => name);
  const client = classes.get("FolioClient");
  const bodies = client === undefined ? [] : lineage(client, classes).map(({ body }) => body);
  const options = [...bodies.join("\n").matchAll(/Unpack\[(?:\w+\.)?(\w+)\]/g)];
  return [...new Set([...names, ...options.map(([, name = ""]) => name)])];
}

function classesIn(text: string): readonly Class[] {
  return [...text.matchAll(/^(@dataclass.*\n)?class (\w+)(?:\((.*)\))?:\n((?:(?: {4}.*)?\n)*)/gm)].map(
    ([, decorator, name = "", bases = "", body = ""]) => {
      return { name, bases: partsOf(bases), isRecord: decorator !== undefined, body };
    },
  );
}

function membersOf(one: Class, classes: ReadonlyMap<string, Class>): ReadonlyMap<string, readonly Trait[]> {
  const chain = lineage(one, classes);
  const members = new Map<string, readonly Trait[]>();
  for (const { bases, body } of chain) {
    const isPartial = bases.includes("total=False");
    for (const [, name = "", type = "", preset] of body.matchAll(/^ {4}([a-z]\w*): (.+?)(?: = (.+))?$/gm)) {
      const place: Trait[] = one.isRecord ? [`at=${members.size}`] : [];
      const isGiven = isPartial || preset !== undefined;
      const kind: Trait = one.isRecord ? `type=${type}` : `takes=${alternatives(type)}`;
      members.set(`${one.name}.${name}`, [kind, ...place, ...(isGiven ? [] : ["required" as const])]);
    }
    for (const [, name = "", parameters = "", result] of body.matchAll(
      /^ {4}(?:async )?def ([a-z]\w*|__init__)\(([\s\S]*?)\)(?: -> (.+))?:$/gm,
    )) {
      members.set(`${one.name}.${name}`, [`type=${plain(result ?? "")}`]);
      for (const [parameter, traits] of parametersOf(parameters))
        members.set(`${one.name}.${name} ${parameter}`, traits);
    }
  }
  return members;
}

/** A class and its bases, bases first, as Python orders their fields. */
function lineage(one: Class, classes: ReadonlyMap<string, Class>): readonly Class[] {
  const bases = one.bases.flatMap((name) => classes.get(name) ?? []);
  return [...new Set([...bases.flatMap((base) => lineage(base, classes)), one])];
}

function parametersOf(text: string): ReadonlyMap<string, readonly Trait[]> {
  const parameters = new Map<string, readonly Trait[]>();
  let place: number | undefined = 0;
  for (const part of partsOf(text).slice(1)) {
    if (part === "*") place = undefined;
    const [, name, type = "", preset] = /^([\w*]+): (.+?)(?: = (.+))?$/.exec(part) ?? [];
    if (name === undefined) continue;
    const at: Trait[] = place === undefined || name.startsWith("**") ? [] : [`at=${place++}`];
    const isGiven = preset !== undefined || name.startsWith("**");
    parameters.set(name, [`type=${plain(type)}`, ...at, ...(isGiven ? [] : ["required" as const])]);
  }
  return parameters;
}

function alternatives(type: string): string {
  return type
    .replace(/^Optional\[(.*)\]$/, "$1 | None")
    .replace(/Union\[(.*?)\]/, (_, types: string) => types.replaceAll(", ", " | "));
}

/** Strips the module from a type's name. */
function plain(type: string): string {
  return type.replace(/\b(?:options|records)\./g, "");
}
