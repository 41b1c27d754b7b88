#!/usr/bin/env node
// Prints a CycloneDX bill of materials: npm's list of locked packages, without build and test tools or binaries
// for other platforms. Run it after scripts/prepare.mjs. With --manifests, it also writes the files that scanners look for.
import { execFileSync } from "node:child_process";
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { librariesNamedIn } from "./licences.mjs";
import { root } from "./paths.mjs";

/** Bundled libraries are development dependencies to npm, but they ship with Folio. */
const bundles = ["dist/bin/folio/LICENSES.txt", "dist/bin/console/LICENSES.txt"];

const DEVELOPMENT = "cdx:npm:package:development";

const idOf = ({ name, version }) => `${name}@${version}`;

/** @returns the libraries by name@version */
function bundledLibraries() {
  const libraries = bundles.flatMap((path) => librariesNamedIn(readFileSync(join(root, path), "utf8")));
  return new Map(libraries.map((library) => [idOf(library), library]));
}

/** What `npm ci --omit=dev` installs on this platform, also inside other packages. @returns name@version of each */
function installedLibraries() {
  const { packages } = JSON.parse(readFileSync(join(root, "package-lock.json"), "utf8"));
  const installed = Object.entries(packages).filter(([folder, { dev }]) => !dev && existsSync(join(root, folder)));
  return new Set(installed.map(([folder, { version }]) => `${folder.split("node_modules/").at(-1)}@${version}`));
}

/** Scanners skip what is optional or for development, as npm marks the bundled libraries. */
function asRequired({ properties = [], ...component }) {
  return { ...component, scope: "required", properties: properties.filter(({ name }) => name !== DEVELOPMENT) };
}

export function billOfMaterials() {
  const listed = execFileSync("npm sbom --sbom-format=cyclonedx --package-lock-only", {
    cwd: root,
    encoding: "utf8",
    shell: true,
    maxBuffer: 2 ** 28,
  });
  const { components, dependencies, ...head } = JSON.parse(listed);
  const bundled = bundledLibraries();
  const installed = installedLibraries();
  const shipped = components.flatMap((component) => {
    const id = idOf(component);
    if (bundled.has(id)) return [asRequired(component)];
    return installed.has(id) ? [component] : [];
  });
  // npm doesn't list Swagger UI, which is a copy inside another package, nor what a library only uses if it is installed.
  for (const [id, { name, version, license }] of bundled) {
    if (components.some((component) => idOf(component) === id)) continue;
    const purl = `pkg:npm/${id.replace(/^@/, "%40")}`;
    const licenses = [license.includes(" ") ? { expression: license } : { license: { id: license } }];
    shipped.push(asRequired({ "bom-ref": id, type: "library", name, version, purl, licenses }));
  }
  const known = new Set([head.metadata.component, ...shipped].map((one) => one["bom-ref"]));
  const among = dependencies.filter(({ ref }) => known.has(ref));
  // npm names the root component after the checkout's folder, so use the package's name instead.
  head.metadata.component.name = JSON.parse(readFileSync(join(root, "package.json"), "utf8")).name;
  return {
    ...head,
    components: shipped,
    dependencies: among.map(({ ref, dependsOn }) => ({ ref, dependsOn: dependsOn.filter((one) => known.has(one)) })),
  };
}

/** Gives each bundled library a package.json. Image scanners look for those, and by default ignore a bill of materials. */
export function writeManifests() {
  const outdir = join(root, "dist/bin/bundled");
  rmSync(outdir, { recursive: true, force: true });
  for (const [id, library] of bundledLibraries()) {
    mkdirSync(join(outdir, id), { recursive: true });
    writeFileSync(join(outdir, id, "package.json"), `${JSON.stringify(library)}\n`);
  }
}

if (process.argv[1] === fileURLToPath(import.meta.url)) {
  if (process.argv.includes("--manifests")) writeManifests();
  process.stdout.write(`${JSON.stringify(billOfMaterials(), undefined, 2)}\n`);
}
