import { join, posix } from "node:path";
import { pathToFileURL } from "node:url";
import { build, type Plugin } from "esbuild";
import t, { type Test } from "tap";
import { hasCommit, LAST_RELEASE, readAt } from "../cluster/harness/earlier-version.js";
import { compiledOf, ROOT } from "../runner/files.js";
import { isListedBreak } from "./listed-breaks.js";

// Runs the client tests of the last release against today's client and API. A commit that breaks callers usually also
// updates the test that would have caught it, but it can't update these, which come from git history.
// test/clients/behaviours.ts does the same for the released version of the shared client behaviours.
// The client prints each warning only once in a process, so the runner gives this file its own worker.

/** The release's files that use the public client. The others test internals. */
const FILES = [
  "client/folio-client",
  "client/folio-client-edge",
  "client/arguments",
  "client/fetch",
  "long/client/many-draws",
  "long/client/token",
];

/**
 * Drops the two assertions that a test makes every call of the client, since it can't know later ones. A call that was
 * removed still fails where the test makes it.
 */
function adapted(source: string, path: string): string {
  // In the bundle, paths must stay relative to the test's own folder.
  const url = JSON.stringify(pathToFileURL(compiledOf(path)).href);
  return withTodaysBackend(source)
    .replaceAll("import.meta.url", () => url)
    .replace(/t\.same\(new Set\(methods\), .*;/, "")
    .replace("Object.getOwnPropertyNames(PlainCalls.prototype)", "[]");
}

/**
 * The tests of 0.24.0 set `backend.answer`, but today's scripted backend reads a real state. This rewrites only that
 * setup, and keeps the assertions. Delete it once that release is no longer the last.
 */
function withTodaysBackend(source: string): string {
  if (!source.includes("statusAnswer")) return source;
  const harness = readAt(LAST_RELEASE.commit, "test/api/harness/scripted-backend.ts");
  const rewritten = source
    .replace(", statusAnswer }", " }")
    .replace("backend.answer = (query) => world.query(query);", "backend.world = world;")
    .replace(/backend\.answer = async \(\{ kind \}\) =>[^;]*;/, 'backend.world.configured("SG", {});')
    .replaceAll("backend.answer = ", "backend.world.query = ");
  return `${rewritten}\n${/const statusAnswer[^;]*;/.exec(harness)}`;
}

/** Where a file that the release's tests import is now. */
function todaysPath(path: string): string {
  return path.replace(/^(src|test)\/(api|config|node)\//, "$1/server/$2/").replace(/^test\/cli\//, "test/tools/cli/");
}

/** Stands in for tap, so that the tests can be chosen before they run. */
const COLLECTOR = `export const tests = [];
export default { test: (title, ...rest) => tests.push([title, rest.at(-1)]) };`;

/** Takes the client's tests from the commit, and everything else from today's build. */
function releasedSources(commit: string): Plugin {
  return {
    name: "released sources",
    setup({ onResolve, onLoad }) {
      onResolve({ filter: /^tap$/ }, ({ path }) => ({ path, namespace: "released" }));
      onResolve({ filter: /^\./ }, ({ path, importer, namespace }) => {
        const folder = namespace === "released" ? posix.dirname(importer) : "test";
        const source = posix.join(folder, path).replace(/\.js$/, ".ts");
        if (/^test\/(long\/)?client\//.test(source)) return { path: source, namespace: "released" };
        return { path: pathToFileURL(compiledOf(todaysPath(source))).href, external: true };
      });
      onResolve({ filter: /./ }, ({ path }) => ({ path, external: true }));
      onLoad({ filter: /./, namespace: "released" }, ({ path }) => ({
        contents: path === "tap" ? COLLECTOR : adapted(readAt(commit, path), path),
        loader: "ts",
      }));
    },
  };
}

async function loadTests(commit: string): Promise<[string, (t: Test) => Promise<void>][]> {
  const imports = FILES.map((file) => `import "./${file}.test.js";`).join("");
  // Inside the checkout, where its packages are found.
  const outfile = join(ROOT, "dist/earlier/client-tests", `${commit}.mjs`);
  await build({
    stdin: { contents: `${imports} export { tests } from "tap";` },
    plugins: [releasedSources(commit)],
    bundle: true,
    platform: "node",
    format: "esm",
    outfile,
  });
  return (await import(pathToFileURL(outfile).href)).tests;
}

const { commit, version } = LAST_RELEASE;
const skip = !hasCommit(commit) && "this checkout has no history";
t.test(`the client tests of ${version} still pass`, { skip }, async (t) => {
  const tests = await loadTests(commit);
  t.ok(tests.length > 30, `${tests.length} tests`);
  for (const [title, run] of tests) {
    if (!isListedBreak(title)) await t.test(title, run);
  }
});
