// Installs and builds what a command needs, and skips what is up to date. It can't import npm packages, because they
// may not be installed yet. prepare.mjs loads it.
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { compile } from "./compile.mjs";
import { generate } from "./generate.mjs";
import { install } from "./install.mjs";
import { buildSettings, compiler, filesUnder, hashFiles, root, stamps } from "./paths.mjs";
import { PrepareError, run, say } from "./step.mjs";

/** The parts of the build. Each has a script with its name: scripts/bundle.mjs builds `bundle`. */
const parts = {
  bundle: { what: "folio", folders: ["src", "cluster"], result: "dist/bin/folio/main.js" },
  console: {
    what: "the console",
    folders: ["src", "docs/operations", "docs/examples"],
    result: "dist/bin/console/console.js",
  },
  client: { what: "the client", folders: ["src"], result: "dist/package/client/index.js" },
};

const targets = {
  "--folio": { workspaces: [], parts: ["bundle", "console"] },
  "--package": { workspaces: [], parts: ["bundle", "console", "client"], listsLibraries: true },
  "--tests": { workspaces: ["test", "bench"], parts: Object.keys(parts), compiles: true },
  // `npm test` first compiles only the modules. The test runner then builds the bundles that the chosen tests need.
  "--modules": { workspaces: ["test", "bench"], parts: [], compiles: true },
  "--console": { workspaces: [], parts: ["console"] },
  "--dependencies": { workspaces: ["test", "bench", ".ci"], parts: [] },
  // Generated code is committed, so no other target needs the generators.
  "--all": { workspaces: ["test", "bench", ".ci"], parts: Object.keys(parts), compiles: true, generates: true },
};

/**
 * Whether to do nothing when npm runs this as its `prepare` hook. That is the case if this script started the install
 * itself, which would recurse, or if the install left out the build tools.
 */
function shouldSkip() {
  const { npm_lifecycle_event: script, npm_command: command, FOLIO_PREPARING: isPreparing } = process.env;
  if (script !== "prepare") return false;
  return isPreparing === "1" || (["ci", "install"].includes(command) && !existsSync(compiler));
}

function hashSources(folders) {
  const files = folders.flatMap((folder) => filesUnder(join(root, folder)));
  const sources = files.filter((path) => !/README\.md$|\/node_modules\/|^cluster\/.*(?<!\.ts)$/.test(path));
  return hashFiles([...sources, ...buildSettings()]);
}

async function build(name) {
  const { what, folders, result } = parts[name];
  const hash = hashSources(folders);
  const stamp = join(stamps, name);
  if (existsSync(join(root, result)) && existsSync(stamp) && readFileSync(stamp, "utf8") === hash) return;
  say(`building ${what}`);
  rmSync(stamp, { force: true });
  const outcome = await run(process.execPath, [join(root, `scripts/${name}.mjs`)]);
  if (outcome !== 0) throw new PrepareError(`could not build ${what}; the reason is above.`);
  mkdirSync(stamps, { recursive: true });
  // Write no stamp if a file was edited during the build: we can't tell which version was built.
  if (hashSources(folders) === hash) writeFileSync(stamp, hash);
}

async function prepare(option = "--all") {
  if (!Object.hasOwn(targets, option)) {
    throw new PrepareError(`unknown option ${option}; expected one of ${Object.keys(targets).join(", ")}.`);
  }
  if (shouldSkip()) return;
  const target = targets[option];
  await install(target.workspaces);
  const changed = target.generates ? generate() : [];
  if (changed.length > 0) say(`generated ${changed.join(", ")}`);
  await Promise.all([...target.parts.map(build), target.compiles && compile()]);
  if (!target.listsLibraries) return;
  const { billOfMaterials, writeManifests } = await import("./sbom.mjs");
  writeManifests();
  writeFileSync(join(root, "dist/package/sbom.cdx.json"), `${JSON.stringify(billOfMaterials(), undefined, 2)}\n`);
}

try {
  await prepare(process.argv[2]);
} catch (error) {
  say(error instanceof PrepareError ? error.message : error.stack);
  process.exitCode = 1;
}
