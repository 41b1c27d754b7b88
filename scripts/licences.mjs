import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { root } from "./paths.mjs";

const line = "-".repeat(80);
const title = "folio contains these libraries.";

function licenceOf(home) {
  const { name, version, license } = JSON.parse(readFileSync(join(root, home, "package.json"), "utf8"));
  const files = readdirSync(join(root, home)).filter((file) => /^(licen[cs]e|notice|copying)/i.test(file));
  const texts = files.sort().map((file) => readFileSync(join(root, home, file), "utf8").trim());
  return [`${name} ${version} (${license})`, ...texts].join("\n\n");
}

/** @returns the licences of the libraries that these files, named from the checkout's root on, belong to: they ask to go with copies */
export function licencesOf(paths) {
  const homes = paths.flatMap((path) => /^.*node_modules\/(?:@[^/]+\/)?[^/]+/.exec(path)?.[0] ?? []);
  const texts = new Set([...new Set(homes)].sort().map(licenceOf));
  return `${title}\n\n${[...texts].join(`\n\n${line}\n\n`)}\n`;
}

/** @returns name@version of every library in such a text */
export function librariesNamedIn(text) {
  const parts = text.replace(`${title}\n\n`, "").split(`\n\n${line}\n\n`);
  return parts.flatMap((part) => {
    const [, name, version] = /^(\S+) (\S+) \(.+\)$/m.exec(part.split("\n", 1)[0]) ?? [];
    return name === undefined ? [] : [`${name}@${version}`];
  });
}
