#!/usr/bin/env node
// Makes the checkout ready: dependencies, generated code, compiled code; skips what is up to date.
// With --folio it makes only what `npm start` runs, from a third of the packages and without a compiler. With --dependencies it
// stops when all are installed; with --tests it makes tap ready as well. Plain Node without dependencies, because it is what
// installs them. npm runs it, too, as the package's script `prepare`: after `npm ci`, before `npm pack`, and where somebody
// installs Folio from git.
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { generate, generatedHash, generationInputs, generator } from "./generate.mjs";
import { install } from "./install.mjs";
import { compiler, filesUnder, hashFiles, root, sourceFolders, typescriptSources } from "./paths.mjs";
import { PrepareError, runScript, say } from "./step.mjs";

const stampPath = join(root, "dist/.prepare.json");
const leastNode = [20, 19];

function checkNode() {
  const [major, minor] = process.versions.node.split(".").map(Number);
  if (major > leastNode[0] || (major === leastNode[0] && minor >= leastNode[1])) return;
  throw new PrepareError(`Folio needs Node ${leastNode.join(".")} or later; this is ${process.version}.`);
}

function readJson(path) {
  try {
    return JSON.parse(readFileSync(path, "utf8"));
  } catch (error) {
    if (error.code === "ENOENT" || error instanceof SyntaxError) return undefined;
    throw error;
  }
}

/** After an installation that another run of this script asked for, or that left out what it takes to build. */
function isNeedless() {
  const { npm_lifecycle_event: script, npm_command: command, FOLIO_PREPARING: underWay } = process.env;
  if (script !== "prepare") return false;
  return underWay === "1" || (["ci", "install"].includes(command) && !existsSync(compiler));
}

/** Where only `folio` is made, the generators may be absent: then src/generated is as it was committed. */
function regenerate(stamp) {
  if (!existsSync(generator)) return;
  const inputs = generationInputs();
  if (stamp.generationInputs === inputs && stamp.generated === generatedHash()) return;
  const changed = generate();
  if (changed.length > 0) say(`generated ${changed.join(", ")} from proto/`);
  stamp.generationInputs = inputs;
  stamp.generated = generatedHash();
}

function compiledPath(source) {
  return `dist/${source.replace(/\.ts$/, ".js")}`;
}

/** A source that is gone must not leave a program or a test behind that still runs. */
function removeStale(sources) {
  const wanted = new Set(sources.map(compiledPath));
  for (const folder of sourceFolders) {
    for (const path of filesUnder(join(root, "dist", folder))) {
      const owner = path.replace(/\.map$/, "");
      if (/\.js(\.map)?$/.test(path) && !wanted.has(owner)) rmSync(join(root, path));
    }
  }
}

async function compile(stamp) {
  const sources = typescriptSources();
  const hash = hashFiles([...sources, "tsconfig.json", "package-lock.json"]);
  // Declarations alone, as of a library without its own, compile to nothing.
  const missing = sources.filter(
    (source) => !source.endsWith(".d.ts") && !existsSync(join(root, compiledPath(source))),
  );
  if (stamp.sources === hash && missing.length === 0) return;
  say(`compiling ${sources.length} files`);
  removeStale(sources);
  // The compiler's own memory does not notice outputs that were removed.
  if (missing.length > 0) rmSync(join(root, "dist/.tsbuildinfo"), { force: true });
  await runScript("the sources do not compile; the compiler's messages are above.", compiler, "-p", ".");
  stamp.sources = hash;
}

/**
 * One of the parts that a script makes of sources.
 *
 * @param result a file of it
 */
async function make(stamp, { name, what, script, sources, result, failure }) {
  const wanted = hashFiles([...sources(), script, "scripts/licences.mjs", "package.json", "package-lock.json"]);
  if (stamp[name] === wanted && existsSync(join(root, result))) return;
  say(`building ${what}`);
  await runScript(failure, join(root, script));
  stamp[name] = wanted;
}

const runningSources = () => typescriptSources().filter((path) => /^(src|cluster)\//.test(path));

/** `folio` itself, in few files. */
const folio = {
  name: "bundle",
  what: "folio",
  script: "scripts/bundle.mjs",
  sources: runningSources,
  result: "dist/bin/folio/main.js",
  failure: "folio could not be bundled; the reason is above.",
};

/** What a browser loads from a node. */
const consolePages = {
  name: "console",
  what: "the console",
  script: "scripts/console.mjs",
  sources: () => [...filesUnder(join(root, "src")), "docs/operations/alerts.md"],
  result: "dist/bin/console/console.js",
  failure: "the console could not be built; the reason is above.",
};

/** What programs import. */
const client = {
  name: "client",
  what: "the client",
  script: "scripts/client.mjs",
  sources: () => [...runningSources(), "scripts/tsconfig.client.json"],
  result: "dist/package/client/index.js",
  failure: "the client could not be packaged; the reason is above.",
};

/**
 * tap puts itself together from the plugins in .taprc. Left to itself it does so in the middle of its first run, which then
 * still loads what was left out before every single test file.
 */
async function buildTap() {
  const markPath = join(root, "node_modules/.tap-built");
  const wanted = hashFiles([".taprc"]);
  if (existsSync(markPath) && readFileSync(markPath, "utf8") === wanted) return;
  say("building tap");
  await runScript(
    "tap could not be built; its message is above.",
    join(root, "node_modules/tap/dist/esm/run.mjs"),
    "build",
  );
  writeFileSync(markPath, wanted);
}

async function prepare({ folio: isForStart, package: isPackage, dependencies: isInstallation, tests: areTests }) {
  checkNode();
  if (isNeedless()) return;
  const isPart = isForStart || isPackage;
  await install({ everything: !isPart });
  if (isInstallation) return;
  const stamp = readJson(stampPath) ?? {};
  const before = JSON.stringify(stamp);
  regenerate(stamp);
  const parts = [folio, consolePages, ...(isForStart ? [] : [client])].map((part) => make(stamp, part));
  await Promise.all(isPart ? parts : [compile(stamp), ...parts]);
  if (JSON.stringify(stamp) !== before) {
    mkdirSync(join(root, "dist"), { recursive: true });
    writeFileSync(stampPath, `${JSON.stringify(stamp, undefined, 2)}\n`);
  }
  if (areTests) await buildTap();
}

const flag = { type: "boolean", default: false };

try {
  await prepare(parseArgs({ options: { folio: flag, package: flag, dependencies: flag, tests: flag } }).values);
} catch (error) {
  say(error instanceof PrepareError ? error.message : error.stack);
  process.exitCode = 1;
}
