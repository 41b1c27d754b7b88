// Compiles each source to its own module in dist, for tests and benchmarks. Types are left to `npm run check`, so a module depends on
// no other source, and only those that changed are compiled. Contents are compared, because a file's time can go back.
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { buildSettings, filesUnder, hashFiles, root, sourceFolders, stamps, typescriptSources } from "./paths.mjs";
import { emit, PrepareError, say } from "./step.mjs";

/** The hash of the build's settings, and a line for each source with its own hash and its module's. */
const stamp = join(stamps, "compile");
/** Declarations, libraries, and hidden files such as an editor's. */
const NOT_COMPILED = /\.d\.ts$|\/node_modules\/|\/\./;

const moduleOf = (source) => `dist/${source.replace(/\.ts$/, ".js")}`;
const outputsOf = (source) => [moduleOf(source), `${moduleOf(source)}.map`];

export async function compile() {
  const sources = typescriptSources().filter((path) => !NOT_COMPILED.test(path));
  const hashes = new Map(sources.map((source) => [source, hashFiles([source])]));
  // A failed run, a simultaneous one or a plain `tsc` may have compiled an edit that was undone since. Only the module shows that.
  const stampLine = (source) => `${hashes.get(source)} ${hashFiles([moduleOf(source)])}`;
  const settings = hashFiles(buildSettings());
  const stamped = new Set(existsSync(stamp) ? readFileSync(stamp, "utf8").split("\n") : []);
  const outputs = new Set(sourceFolders.flatMap((folder) => filesUnder(join(root, "dist", folder))));

  // A deleted source must not leave a module behind.
  const wanted = new Set(sources.flatMap(outputsOf));
  for (const path of outputs) if (!wanted.has(path)) rmSync(join(root, path), { force: true });

  const lines = [settings];
  const changed = [];
  for (const source of sources) {
    const isBuilt = stamped.has(settings) && outputsOf(source).every((path) => outputs.has(path));
    const line = isBuilt ? stampLine(source) : undefined;
    if (stamped.has(line)) lines.push(line);
    else changed.push(source);
  }
  if (changed.length === 0) return;

  say(`compiling ${changed.length === 1 ? changed[0] : `${changed.length} files`}`);
  mkdirSync(stamps, { recursive: true });
  // The stamp may be an older branch's, whose script would trust it if this run is interrupted.
  writeFileSync(stamp, lines.join("\n"));
  await emitModules(changed);
  // The compiler may have read either version of a file that was saved meanwhile.
  const compiled = changed.filter((source) => hashFiles([source]) === hashes.get(source));
  writeFileSync(stamp, [...lines, ...compiled.map(stampLine)].join("\n"));
}

async function emitModules(sources) {
  const project = join(stamps, `tsconfig.${process.pid}.json`);
  const compilerOptions = { noResolve: true, incremental: false, tsBuildInfoFile: null, types: [] };
  const files = sources.map((source) => join(root, source));
  writeFileSync(project, JSON.stringify({ extends: join(root, "tsconfig.json"), compilerOptions, include: [], files }));
  const isDone = await emit("-p", project).finally(() => rmSync(project));
  if (!isDone) throw new PrepareError("could not compile the sources; the reason is above.");
}
