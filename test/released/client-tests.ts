import { join, posix } from "node:path";
import { pathToFileURL } from "node:url";
import { build, type Plugin } from "esbuild";
import t, { type Test } from "tap";
import { hasCommit, readAt } from "../cluster/harness/earlier-version.js";
import { compiledOf, ROOT } from "../runner/files.js";

// Runs the client tests of released versions against today's client and API. A commit that breaks callers usually also
// updates the test that would have caught it, but it can't update these, which come from git history.
// test/clients/behaviours.ts does the same for the released versions of the shared client behaviours.

/** The files that use the public client in every release. The others test internals, or only that calls without a leader are rejected. */
const FILES = ["folio-client", "folio-client-edge", "many-draws"];

/** Tests that may fail today, by title. List only those that assert a rejection, a message's wording or a size. */
const OUTDATED: Readonly<Record<string, string>> = {
  "a wrong type or an unknown option, anywhere in any call, is rejected before anything is sent":
    "asserts that every unknown option is rejected",
  "no call mistakes a gateway's own 200 for Folio's response":
    "asserts NOT_EXECUTED for a confirm or release that the gateway may have forwarded",
  "the fetch client bundles for a browser in at most 30 kB": "the limit is 15 kB gzipped, in test/client/fetch.test.ts",
  "the fetch client bundles for a browser in at most 15 kB gzipped":
    "counts FolioTransactions too; test/client/fetch.test.ts has the same limit for what that release exported",
};

/** Where the modules that these tests import are today. */
const MOVED: Readonly<Record<string, string>> = {
  "src/failure.ts": "src/lib/errors.ts",
  "src/node/config/config.ts": "src/config/config.ts",
  "src/telemetry/request-metrics.ts": "src/api/observability/request-metrics.ts",
  "test/api-grpc/edge.ts": "test/api/harness/grpc.ts",
  "test/api-grpc/scripted-backend.ts": "test/api/harness/scripted-backend.ts",
  "test/api/domain-backend.ts": "test/api/harness/domain-backend.ts",
  "test/stalling-proxy.ts": "test/support/stalling-proxy.ts",
};

/**
 * Updates renamed helpers, and drops the two assertions that a test makes every call of the client, since it can't know
 * later ones. A call that was removed still fails where the test makes it.
 */
function adapted(source: string, path: string): string {
  // In the bundle, paths must stay relative to the test's own folder.
  const url = JSON.stringify(pathToFileURL(compiledOf(path)).href);
  return source
    .replaceAll("import.meta.url", () => url)
    .replaceAll("startEdge", "startTestServer")
    .replaceAll(/\bWorld\b/g, "NumberingWorld")
    .replace(/t\.same\(new Set\(methods\), .*;/, "")
    .replace("Object.getOwnPropertyNames(PlainCalls.prototype)", "[]");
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
        return { path: pathToFileURL(compiledOf(MOVED[source] ?? source)).href, external: true };
      });
      onResolve({ filter: /./ }, ({ path }) => ({ path, external: true }));
      onLoad({ filter: /./, namespace: "released" }, ({ path }) => ({
        contents: path === "tap" ? COLLECTOR : adapted(readAt(commit, path), path),
        loader: "ts",
      }));
    },
  };
}

async function loadTests(commit: string, files: readonly string[]): Promise<[string, (t: Test) => Promise<void>][]> {
  const imports = files.map((file) => `import "./${file}.test.js";`).join("");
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

/**
 * Runs the client tests of the release at `commit` against the current code. Call this from one file per release in a
 * folder named released-client-tests. The client prints each warning only once in a process, so the runner gives each
 * of those files its own worker.
 * @param laterFiles the files in test/client that the first release didn't have
 * @param longFiles the files that this release keeps in test/long/client instead
 */
export function runClientTestsOf(
  commit: string,
  laterFiles: readonly string[] = [],
  longFiles: readonly string[] = [],
): void {
  const files = [...FILES, ...laterFiles].map((file) => `${longFiles.includes(file) ? "long/" : ""}client/${file}`);
  const skip = !hasCommit(commit) && "this checkout has no history";
  t.test(`the client tests from release ${commit} still pass`, { skip }, async (t) => {
    const tests = await loadTests(commit, files);
    t.ok(tests.length > 30, `${tests.length} tests`);
    for (const [title, run] of tests) if (!(title in OUTDATED)) await t.test(title, run);
  });
}
