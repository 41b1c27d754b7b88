import { execFile } from "node:child_process";
import * as fs from "node:fs";
import { basename, dirname, join } from "node:path";
import { promisify } from "node:util";
import t, { type Test } from "tap";
import { withoutFile, withoutFileModes } from "../../../support/probes.js";
import { addStrayFiles } from "../../../support/stray-files.js";
import { temporaryFolder } from "../../../support/temporary-folder.js";

// To start faster, `folio` saves V8's compiled code in a folder beside its bundle. These tests use a tiny bundle of two
// files, whose result shows which version of the code ran.

const CODE_CACHE = new URL("../../../../src/tools/cli/serve/code-cache.js", import.meta.url);
/** The user id of the Unix user "nobody". */
const NOBODY = 65_534;
/**
 * Skips tests on systems without Unix file modes. Folio only trusts a cache whose mode shows that no other user can
 * have changed it.
 */
const skip = withoutFileModes;
const unlessRoot = canSwitchUser() ? false : "this process can't act as another user";

/** Whether this process can call setuid. That needs root, and some builds of Node 20 disable it altogether. */
function canSwitchUser(): boolean {
  try {
    process.setuid?.(process.getuid?.() ?? 0);
    return process.getuid?.() === 0;
  } catch {
    return false;
  }
}

/** V8 would reuse a script that the same process compiled before, so every run is a new process. */
const PROGRAM = `
  import vm from "node:vm";
  import { pathToFileURL } from "node:url";
  import { runCached } from "${CODE_CACHE}";
  const [, path, user] = process.argv;
  if (user !== undefined) process.setuid(Number(user));
  process.umask(0o077);
  let isCached = true;
  const { runInThisContext } = vm.Script.prototype;
  vm.Script.prototype.runInThisContext = function () {
    isCached &&= this.cachedDataRejected === false;
    return runInThisContext.call(this);
  };
  const { exports, saveCode } = runCached(pathToFileURL(path));
  const result = exports.run();
  saveCode();
  console.log(JSON.stringify({ isCached, ...result }));`;

const ENTRY = 'module.exports.run = () => require("./chunk.cjs").speak();';

function chunkThatSays(word: string): string {
  return `module.exports.speak = function speak() {
  return { word: "${word}", frame: new Error().stack.split("\\n")[1].trim() };
};`;
}

interface RunOptions {
  readonly flags?: readonly string[];
  readonly user?: number;
  readonly node?: { readonly path: string; readonly env: NodeJS.ProcessEnv };
}

function installation(t: Test) {
  const root = temporaryFolder(t);
  const [entry, chunk, folder] = [join(root, "entry.cjs"), join(root, "chunk.cjs"), join(root, "code-cache")];
  fs.writeFileSync(entry, ENTRY);
  fs.writeFileSync(chunk, chunkThatSays("old"));
  // Set the mode explicitly: a node that an earlier test started in this process may have tightened the umask.
  for (const path of [entry, chunk]) fs.chmodSync(path, 0o644);
  const run = async ({ flags = [], user, node = { path: process.execPath, env: process.env } }: RunOptions = {}) => {
    const parameters = [...flags, "--input-type=module", "-e", PROGRAM, entry, ...(user ? [String(user)] : [])];
    const { stdout } = await promisify(execFile)(node.path, parameters, { env: node.env, timeout: 60_000 });
    return JSON.parse(stdout) as { isCached: boolean; word: string; frame: string };
  };
  return { root, entry, chunk, folder, file: join(folder, `${process.version}-${process.arch}`), run };
}

const UNCACHED = { isCached: false, word: "old" };
const CACHED = { isCached: true, word: "old" };

t.test("a second start reuses the code cache unchanged, and has the same stack traces", { skip }, async (t) => {
  const { chunk, file, run } = installation(t);
  const frame = `at Object.speak (${chunk}:2:32)`;
  t.strictSame(await run(), { ...UNCACHED, frame });
  // A rewritten cache would have another inode.
  const { ino } = fs.statSync(file);
  t.strictSame(await run(), { ...CACHED, frame });
  t.equal(fs.statSync(file).ino, ino);
});

t.test("a damaged cache is ignored and replaced", { skip }, async (t) => {
  const { file, run } = installation(t);
  await run();
  const intact = fs.readFileSync(file);
  const changed = Buffer.from(intact);
  changed.write("odd", intact.indexOf("old"));
  for (const [damage, content] of Object.entries({ changed, truncated: intact.subarray(0, 100), empty: "" })) {
    fs.writeFileSync(file, content);
    t.has(await run(), UNCACHED, damage);
  }
  t.has(await run(), CACHED);
});

t.test("the cache of another file with the same length is ignored and replaced", { skip }, async (t) => {
  const { chunk, run } = installation(t);
  await run();
  fs.writeFileSync(chunk, chunkThatSays("new"));
  t.has(await run(), { isCached: false, word: "new" });
  t.has(await run(), { isCached: true, word: "new" });
});

t.test("a file still loads after an upgrade has deleted it, and runs only once", async (t) => {
  const { entry, chunk, run } = installation(t);
  fs.writeFileSync(
    entry,
    `require("node:fs").rmSync(${JSON.stringify(chunk)});
    if (require("./chunk.cjs") !== require("./chunk.cjs")) throw new Error("ran twice");
    ${ENTRY}`,
  );
  t.has(await run(), UNCACHED);
});

t.test("stray files beside the bundle don't break startup or invalidate the cache", { skip }, async (t) => {
  const { root, folder, run } = installation(t);
  await run();
  for (const place of [root, folder]) addStrayFiles(place);
  // Emacs creates its lock files as dangling symlinks.
  fs.symlinkSync("user@host.1", join(root, ".#chunk.cjs"));
  t.has(await run(), CACHED);
});

t.test("a cache that was made with other V8 flags is replaced", { skip }, async (t) => {
  const { run } = installation(t);
  await run();
  t.has(await run({ flags: ["--no-opt"] }), UNCACHED);
  t.has(await run({ flags: ["--no-opt"] }), CACHED);
});

t.test("a folder that other users can write to is neither read nor written", { skip }, async (t) => {
  const { folder, file, run } = installation(t);
  await run();
  const { ino } = fs.statSync(file);
  for (const mode of [0o775, 0o757]) {
    fs.chmodSync(folder, mode);
    t.has(await run(), UNCACHED, mode.toString(8));
    t.equal(fs.statSync(file).ino, ino);
  }
});

t.test("a code cache file that other users can write to is ignored", { skip }, async (t) => {
  const { file, run } = installation(t);
  await run();
  fs.chmodSync(file, 0o664);
  t.has(await run(), UNCACHED);
});

t.test("another user's folder or file is ignored", { skip: unlessRoot }, async (t) => {
  const { folder, file, run } = installation(t);
  await run();
  for (const path of [file, folder]) {
    fs.chownSync(path, NOBODY, NOBODY);
    t.has(await run(), UNCACHED, path);
  }
});

t.test(
  "a user who can't write to the installation starts with or without root's cache",
  { skip: unlessRoot },
  async (t) => {
    const { root, run } = installation(t);
    fs.chmodSync(root, 0o755);
    t.has(await run({ user: NOBODY }), UNCACHED);
    await run();
    t.has(await run({ user: NOBODY }), CACHED);
  },
);

t.test("a cache that can't be written doesn't stop the script, and leaves no partial file", async (t) => {
  const { folder, file, run } = installation(t);
  fs.mkdirSync(file, { recursive: true, mode: 0o755 });
  t.has(await run(), UNCACHED);
  t.equal(fs.readdirSync(folder).length, 1);
});

t.test("processes that start at once leave one intact cache", { skip }, async (t) => {
  const { folder, run } = installation(t);
  const results = await Promise.all([run(), run(), run(), run()]);
  t.strictSame(new Set(results.map(({ word }) => word)), new Set(["old"]));
  t.equal(fs.readdirSync(folder).length, 1);
  t.has(await run(), CACHED);
});

/** Copies the running Node to a folder. `engine` is the file with V8, which distributions put in a shared library. */
function copyNode(folder: string) {
  const library = /\/.*\/libnode\.so.*/.exec(fs.readFileSync("/proc/self/maps", "utf8"))?.[0];
  const path = join(folder, "bin/node");
  fs.cpSync(process.execPath, path);
  if (library === undefined) return { path, engine: path, env: process.env };
  const engine = join(folder, "lib", basename(library));
  fs.cpSync(library, engine);
  return { path, engine, env: { ...process.env, LD_LIBRARY_PATH: `${dirname(engine)}:${dirname(library)}` } };
}

const unlessLinux = skip || withoutFile("/proc/self/maps");

t.test(
  "the cache of another build of the same Node version is ignored and replaced",
  { skip: unlessLinux },
  async (t) => {
    const { root, run } = installation(t);
    const node = copyNode(root);
    await run({ node });
    t.has(await run({ node }), CACHED);
    fs.appendFileSync(node.engine, "patched");
    t.has(await run({ node }), UNCACHED);
    t.has(await run({ node }), CACHED);
  },
);

t.test("builds of the same size don't share a cache", { skip: unlessLinux }, async (t) => {
  const { root, run } = installation(t);
  const node = copyNode(root);
  await run({ node });
  // Imitate another build by flipping a bit in the ELF build id. If there is none, flip one in the file's last byte,
  // which is never loaded into memory.
  const content = fs.readFileSync(node.engine);
  const note = content.subarray(0, 4096).indexOf("\x03\0\0\0GNU\0");
  const offset = note === -1 ? content.length - 1 : note + 8;
  content.writeUInt8(content.readUInt8(offset) ^ 1, offset);
  fs.writeFileSync(node.engine, content);
  t.has(await run({ node }), UNCACHED);
});

const isOfficial = Object(process.config.variables).node_shared === false;

t.test(
  "a copy of the same Node uses the cache, as it must in the Docker image",
  { skip: unlessLinux || (isOfficial ? false : "needs a statically linked Node, as in the image") },
  async (t) => {
    const { root, run } = installation(t);
    await run();
    const node = copyNode(root);
    fs.utimesSync(node.path, 0, 0);
    t.has(await run({ node }), CACHED);
  },
);
