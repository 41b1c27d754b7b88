// Compiles each source to its own module in dist, for tests and benchmarks. Types are left to `npm run check`, so a module depends on
// no other source, and only those that changed are compiled. Contents are compared, because a file's time can go back.
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { buildSettings, filesUnder, hashFiles, root, sourceFolders, stamps, typescriptSources } from "./paths.mjs";
import { emit, PrepareError, say } from "./step.mjs";

/** The hash of the build's settings, and a line for each source whose module is up to date. */
const stamp = join(stamps, "compile");
/** What tsconfig.json gives no module: declarations, libraries, and hidden files such as an editor's. */
const NOT_COMPILED = /\.d\.ts$|\/node_modules\/|\/\./;

const stampLine = (source) => `${hashFiles([source])} ${source}`;
const outputsOf = (source) => [".js", ".js.map"].map((ending) => `dist/${source.replace(/\.ts$/, ending)}`);

export async function compile() {
  const sources = typescriptSources().filter((path) => !NOT_COMPILED.test(path));
  const lines = new Map(sources.map((source) => [source, stampLine(source)]));
  const settings = hashFiles(buildSettings());
  const stamped = new Set(existsSync(stamp) ? readFileSync(stamp, "utf8").split("\n") : []);
  const outputs = new Set(sourceFolders.flatMap((folder) => filesUnder(join(root, "dist", folder))));
  const isCurrent = (source) =>
    stamped.has(settings) && stamped.has(lines.get(source)) && outputsOf(source).every((path) => outputs.has(path));
  const current = sources.filter(isCurrent);
  const changed = sources.filter((source) => !isCurrent(source));

  // A deleted source must not leave a module behind.
  const kept = new Set(current.flatMap(outputsOf));
  for (const path of outputs) if (!kept.has(path)) rmSync(join(root, path), { force: true });
  if (changed.length === 0) return;

  say(`compiling ${changed.length === 1 ? changed[0] : `${changed.length} files`}`);
  const writeStamp = (done) => writeFileSync(stamp, [settings, ...done.map((source) => lines.get(source))].join("\n"));
  mkdirSync(stamps, { recursive: true });
  // If this run fails and the edit is undone, the source's old line would vouch for the edit's module.
  writeStamp(current);
  await emitModules(changed);
  // The compiler may have read either version of a file that was saved meanwhile.
  writeStamp([...current, ...changed.filter((source) => stampLine(source) === lines.get(source))]);
}

async function emitModules(sources) {
  const project = join(stamps, `tsconfig.${process.pid}.json`);
  const compilerOptions = { noResolve: true, incremental: false, tsBuildInfoFile: null, types: [] };
  const files = sources.map((source) => join(root, source));
  writeFileSync(project, JSON.stringify({ extends: join(root, "tsconfig.json"), compilerOptions, include: [], files }));
  const isDone = await emit("-p", project).finally(() => rmSync(project));
  if (!isDone) throw new PrepareError("could not compile the sources; the reason is above.");
}
