import { execFile } from "node:child_process";
import { cpSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import module from "node:module";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import t from "tap";
import { freePorts } from "../../../../cluster/free-ports.js";
import { LocalCluster } from "../../../../src/tools/cli/launcher/launcher.js";
import { host, next } from "../../../cluster/harness/folio-cluster.js";
import { fetch, WAIT_MS } from "../../../cluster/harness/wait.js";

const root = fileURLToPath(new URL("../../../../../", import.meta.url));

/** Copies the build without its cache, because the nodes of other tests write the original's. */
function copyBuild() {
  const copy = mkdtempSync(join(tmpdir(), "folio-code-cache-"));
  const filter = (path: string) => !/\.map$|code-cache$/.test(path);
  for (const path of ["package.json", "dist/bin"]) {
    cpSync(join(root, path), join(copy, path), { recursive: true, filter });
  }
  symlinkSync(join(root, "node_modules"), join(copy, "node_modules"));
  return { copy, bundle: join(copy, "dist/bin/folio") };
}

/** Loads a node's code. @returns the usage, and what Node's compile cache logged */
function loadNode(bundle: string) {
  const env = { NODE_DEBUG_NATIVE: "COMPILE_CACHE" };
  return promisify(execFile)(process.execPath, [join(bundle, "main.js"), "node", "--help"], { env, timeout: WAIT_MS });
}

const skip = !("enableCompileCache" in module) && "this version of Node has no compile cache";

t.test("a node's second start reuses the code that its first one cached in the installation", { skip }, async (t) => {
  const { copy, bundle } = copyBuild();
  t.teardown(() => rmSync(copy, { recursive: true }));
  t.notMatch((await loadNode(bundle)).stderr, "was accepted");
  const { stderr } = await loadNode(bundle);
  t.match(stderr, "was accepted");
  t.match(stderr, join(bundle, "code-cache"));
});

t.test("folio node loads even if the folder of Node's compile cache can't be created", async (t) => {
  const { copy, bundle } = copyBuild();
  t.teardown(() => rmSync(copy, { recursive: true }));
  writeFileSync(join(bundle, "code-cache"), "a file in place of the folder");
  t.match((await loadNode(bundle)).stdout, "Usage: folio node");
});

t.test("a running node serves Excel exports and event tickets after an upgrade has deleted its code", async (t) => {
  const { copy, bundle } = copyBuild();
  const cluster = new LocalCluster({
    nodes: 1,
    dataDir: join(copy, "data"),
    ports: await freePorts(1, host),
    command: [join(bundle, "main.js"), "node"],
    env: () => ({ FRONT_PROCESSES: "0", AUTO_CREATE: "true", TIME_ZONE: "UTC" }),
    readyMs: WAIT_MS,
  });
  t.teardown(async () => {
    await cluster.stop();
    rmSync(copy, { recursive: true });
  });
  await cluster.start();
  rmSync(bundle, { recursive: true });

  const api = `${cluster.rest(1)}/api/v1`;
  t.match(await next(cluster.rest(1), "INV"), /^INV0*1$/);
  t.match(await (await fetch(`${api}/export/INV?format=xlsx`)).text(), /^PK/, "a workbook");
  t.hasProp((await (await fetch(`${api}/events/ticket`, { method: "POST" })).json()) as object, "ticket");
});
