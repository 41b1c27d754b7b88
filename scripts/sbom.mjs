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

/** @returns name@version of each library */
function bundledLibraries() {
  return new Set(bundles.flatMap((path) => librariesNamedIn(readFileSync(join(root, path), "utf8"))));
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
    const id = `${component.name}@${component.version}`;
    if (bundled.has(id)) return [asRequired(component)];
    return installed.has(id) ? [component] : [];
  });
  // Swagger UI is a copy inside another package, so npm doesn't list it.
  for (const ref of [...bundled].filter((one) => one.startsWith("swagger-ui-dist@"))) {
    const [name, version] = ref.split("@");
    const licenses = [{ license: { id: "Apache-2.0" } }];
    shipped.push(asRequired({ "bom-ref": ref, type: "library", name, version, purl: `pkg:npm/${ref}`, licenses }));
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
export function writeManifests({ components }) {
  const bundled = bundledLibraries();
  const outdir = join(root, "dist/bin/bundled");
  rmSync(outdir, { recursive: true, force: true });
  for (const { name, version, licenses: [declared] = [] } of components) {
    if (!bundled.has(`${name}@${version}`)) continue;
    const license = declared?.expression ?? declared?.license.id ?? declared?.license.name;
    const folder = join(outdir, `${name}@${version}`);
    mkdirSync(folder, { recursive: true });
    writeFileSync(join(folder, "package.json"), `${JSON.stringify({ name, version, license })}\n`);
  }
}

if (process.argv[1] === fileURLToPath(import.meta.url)) {
  const bill = billOfMaterials();
  if (process.argv.includes("--manifests")) writeManifests(bill);
  process.stdout.write(`${JSON.stringify(bill, undefined, 2)}\n`);
}
