import { execFile } from "node:child_process";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import t from "tap";
import { temporaryFolder } from "../../support/temporary-folder.js";

const FOLIO = fileURLToPath(import.meta.resolve("#folio"));
const DIST = new URL("../../../", import.meta.url);
const BUNDLE = new URL("bin/folio/", DIST);
const SERVER = "src/server/node/node.ts";

/** The source files in a built file. The bundler names each in a comment. */
function sourcesIn(file: URL | string): readonly string[] {
  return [...new Set(readFileSync(file, "utf8").match(/(?<=^\/\/!? )(?:src|node_modules)\/\S+$/gm))];
}

/**
 * Runs Node with these arguments, and returns the source files of the bundle's chunks that it loaded. It finds them in
 * V8's coverage report, which lists the scripts of all threads.
 */
async function sourcesLoadedBy(scratch: string, args: readonly string[]): Promise<readonly string[]> {
  const folder = join(scratch, "coverage");
  await promisify(execFile)(process.execPath, args, { env: { NODE_V8_COVERAGE: folder }, timeout: 120_000 });
  return readdirSync(folder)
    .flatMap((name): { url: string }[] => JSON.parse(readFileSync(join(folder, name), "utf8")).result)
    .filter(({ url }) => url.startsWith(BUNDLE.href))
    .flatMap(({ url }) => sourcesIn(new URL(url)))
    .sort();
}

t.test("folio --version loads no command and no library", async (t) => {
  t.strictSame(await sourcesLoadedBy(t.testdir(), [FOLIO, "--version"]), [
    "src/lib/worker-marker.ts",
    "src/tools/api-calls/exit-code.ts",
    "src/tools/cli/base/signals.ts",
    "src/tools/cli/main.ts",
    "src/tools/cli/output/output-guard.ts",
  ]);
});

t.test("folio --help loads the commands that call a cluster, but no server, LevelDB or gRPC", async (t) => {
  const loaded = await sourcesLoadedBy(t.testdir(), [FOLIO, "--help"]);
  t.ok(loaded.includes("src/tools/cli/numbers/draw.ts"));
  const heavy =
    /^src\/raft\/(?:host\/|replica\/replica\.ts|transport\/grpc\/)|^node_modules\/(?:fastify|classic-level|@grpc)\//;
  t.strictSame(
    loaded.filter((path) => path === SERVER || heavy.test(path)),
    [],
  );
});

const isPg = (path: string) => /^node_modules\/(?:pg|postgres-)/.test(path);

t.test("only the commands for a table load pg", async (t) => {
  for (const command of ["next -o table", "node", "number-rows", "table"]) {
    const loaded = await sourcesLoadedBy(temporaryFolder(t), [FOLIO, ...command.split(" "), "--help"]);
    t.equal(loaded.some(isPg), ["number-rows", "table"].includes(command), command);
  }
});

t.test("an embedded node doesn't load pg", async (t) => {
  const scratch = t.testdir();
  const program = `
    const { startNode } = await import("${new URL("package/server/node/embedded/start-node.js", DIST)}");
    await (await startNode({ dataDir: process.argv[1] })).close();`;
  const loaded = await sourcesLoadedBy(scratch, ["--input-type=module", "-e", program, join(scratch, "data")]);
  t.ok(loaded.includes(SERVER));
  t.notOk(loaded.some(isPg));
});

t.test("the package contains the server once", async (t) => {
  const sourcesUnder = (folder: URL) =>
    readdirSync(folder, { recursive: true, encoding: "utf8" })
      .filter((name) => /\.[cm]?js$/.test(name))
      .flatMap((name) => sourcesIn(join(fileURLToPath(folder), name)));
  const bundled = sourcesUnder(BUNDLE).sort();
  t.ok(bundled.includes(SERVER));
  t.strictSame(
    bundled.filter((path, index) => path === bundled[index + 1]),
    [],
    "no source file is bundled twice",
  );
  t.notOk(sourcesUnder(new URL("package/", DIST)).includes(SERVER), "the client has no copy");
});
