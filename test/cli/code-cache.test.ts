import { execFile } from "node:child_process";
import * as fs from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import t, { type Test } from "tap";

const CODE_CACHE = new URL("../../src/cli/serve/code-cache.js", import.meta.url);
const NOBODY = 65_534;
const unlessRoot = canSwitchUser() ? false : "this process can't act as another user";

/** Only root can, and some builds of Node 20 disable setuid altogether. */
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
  let isCached;
  const { runInThisContext } = vm.Script.prototype;
  vm.Script.prototype.runInThisContext = function () {
    isCached = this.cachedDataRejected === false;
    return runInThisContext.call(this);
  };
  const { exports, saveCode } = runCached(pathToFileURL(path), import.meta);
  const result = exports.run();
  saveCode();
  console.log(JSON.stringify({ isCached, ...result }));`;

function scriptThatSays(word: string): string {
  return `(function (module) {
  module.exports.run = function speak() {
    return { word: "${word}", frame: new Error().stack.split("\\n")[1].trim() };
  };
})`;
}

function installation(t: Test) {
  const root = fs.mkdtempSync(join(tmpdir(), "folio-code-cache-"));
  t.teardown(() => fs.rmSync(root, { recursive: true }));
  const [script, folder] = [join(root, "script.js"), join(root, "code-cache")];
  fs.writeFileSync(script, scriptThatSays("old"));
  // A node in an earlier test may have made this process's umask private.
  fs.chmodSync(script, 0o644);
  const run = async ({ flags = [], user }: { flags?: string[]; user?: number } = {}) => {
    const parameters = [...flags, "--input-type=module", "-e", PROGRAM, script, ...(user ? [String(user)] : [])];
    const { stdout } = await promisify(execFile)(process.execPath, parameters, { timeout: 60_000 });
    return JSON.parse(stdout) as { isCached: boolean; word: string; frame: string };
  };
  return { root, script, folder, file: join(folder, `${process.version}-${process.arch}`), run };
}

const UNCACHED = { isCached: false, word: "old" };
const CACHED = { isCached: true, word: "old" };

t.test("a second start reuses the code cache unchanged, and has the same stack traces", async (t) => {
  const { script, file, run } = installation(t);
  const frame = `at Object.speak [as run] (${script}:3:34)`;
  t.strictSame(await run(), { ...UNCACHED, frame });
  const { ino } = fs.statSync(file);
  t.strictSame(await run(), { ...CACHED, frame });
  t.equal(fs.statSync(file).ino, ino);
});

t.test("a damaged cache is ignored and replaced", async (t) => {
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

t.test("the cache of another script with the same length is ignored and replaced", async (t) => {
  const { script, run } = installation(t);
  await run();
  fs.writeFileSync(script, scriptThatSays("new"));
  t.has(await run(), { isCached: false, word: "new" });
  t.has(await run(), { isCached: true, word: "new" });
});

t.test("a cache that was made with other V8 flags is replaced", async (t) => {
  const { run } = installation(t);
  await run();
  t.has(await run({ flags: ["--no-opt"] }), UNCACHED);
  t.has(await run({ flags: ["--no-opt"] }), CACHED);
});

t.test("a folder that other users can write to is neither read nor written", async (t) => {
  const { folder, file, run } = installation(t);
  await run();
  const { ino } = fs.statSync(file);
  for (const mode of [0o775, 0o757]) {
    fs.chmodSync(folder, mode);
    t.has(await run(), UNCACHED, mode.toString(8));
    t.equal(fs.statSync(file).ino, ino);
  }
});

t.test("a code cache file that other users can write to is ignored", async (t) => {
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

t.test("processes that start at once leave one intact cache", async (t) => {
  const { folder, run } = installation(t);
  const results = await Promise.all([run(), run(), run(), run()]);
  t.strictSame(new Set(results.map(({ word }) => word)), new Set(["old"]));
  t.equal(fs.readdirSync(folder).length, 1);
  t.has(await run(), CACHED);
});
