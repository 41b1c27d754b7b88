import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { root } from "./paths.mjs";

const line = "-".repeat(80);
const title = "folio contains these libraries.";

/** Some packages come without their licence's text. scripts/licences has their notices. */
function suppliedTexts(name, license) {
  const paths = [name.replace("/", "-"), ...(license.includes("Apache-2.0") ? ["Apache-2.0"] : [])].map((file) =>
    join(root, `scripts/licences/${file}.txt`),
  );
  if (!existsSync(paths[0])) throw new Error(`${name} is bundled but has no licence file: add ${paths[0]}`);
  return paths.map((path) => readFileSync(path, "utf8").trim());
}

/** @fastify/swagger-ui carries a copy of Swagger UI, without its licence. */
function swaggerUiLicence(version) {
  return [`swagger-ui-dist ${version} (Apache-2.0)`, ...suppliedTexts("swagger-ui-dist", "Apache-2.0")].join("\n\n");
}

function licencesIn(folder) {
  const { name, version, license, devDependencies } = JSON.parse(
    readFileSync(join(root, folder, "package.json"), "utf8"),
  );
  const files = readdirSync(join(root, folder)).filter((file) => /^(licen[cs]e|notice|copying)/i.test(file));
  const texts = files.sort().map((file) => readFileSync(join(root, folder, file), "utf8").trim());
  const own = [`${name} ${version} (${license})`, ...(texts.length > 0 ? texts : suppliedTexts(name, license))].join(
    "\n\n",
  );
  return name === "@fastify/swagger-ui" ? [own, swaggerUiLicence(devDependencies["swagger-ui-dist"])] : [own];
}

/** Collects the licences that must ship with a bundle. @param paths the bundled files, relative to the repository root */
export function collectLicences(paths) {
  const packageFolders = paths.flatMap((path) => /^.*node_modules\/(?:@[^/]+\/)?[^/]+/.exec(path)?.[0] ?? []);
  const texts = new Set([...new Set(packageFolders)].sort().flatMap(licencesIn));
  return `${title}\n\n${[...texts].join(`\n\n${line}\n\n`)}\n`;
}

/** @returns the name, version and licence of every library in the output of collectLicences() */
export function librariesNamedIn(text) {
  const parts = text.replace(`${title}\n\n`, "").split(`\n\n${line}\n\n`);
  return parts.flatMap((part) => {
    const [, name, version, license] = /^(\S+) (\S+) \((.+)\)$/m.exec(part.split("\n", 1)[0]) ?? [];
    return name === undefined ? [] : [{ name, version, license }];
  });
}
