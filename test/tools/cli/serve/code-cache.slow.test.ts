import { cpSync, existsSync, mkdtempSync, rmSync, statSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import t from "tap";
import { freePorts } from "../../../../cluster/free-ports.js";
import { LocalCluster } from "../../../../src/tools/cli/launcher/launcher.js";
import { host, next } from "../../../cluster/harness/folio-cluster.js";
import { until, WAIT_MS } from "../../../cluster/harness/wait.js";
import { addStrayFiles } from "../../../support/stray-files.js";

const root = fileURLToPath(new URL("../../../../../", import.meta.url));

t.test("nodes with workers cache their code at the first start, and V8 accepts it at the next", async (t) => {
  // A copy of the build, because the nodes of other tests write the original's cache.
  const copy = mkdtempSync(join(tmpdir(), "folio-code-cache-"));
  const filter = (path: string) => !path.endsWith("code-cache");
  for (const path of ["package.json", "dist/bin"])
    cpSync(join(root, path), join(copy, path), { recursive: true, filter });
  // Add the metadata files that macOS and Windows leave in copied folders. They must not break the cache.
  addStrayFiles(join(copy, "dist/bin"));
  symlinkSync(join(root, "node_modules"), join(copy, "node_modules"));
  const cache = join(copy, "dist/bin/folio/code-cache", `${process.version}-${process.arch}`);
  const cluster = new LocalCluster({
    nodes: 2,
    dataDir: join(copy, "data"),
    ports: await freePorts(2, host),
    command: [join(copy, "dist/bin/folio/main.js"), "node"],
    env: () => ({ FRONT_PROCESSES: "1", AUTO_CREATE: "true", TIME_ZONE: "UTC" }),
    readyMs: WAIT_MS,
  });
  t.teardown(async () => {
    await cluster.stop();
    rmSync(copy, { recursive: true });
  });
  await cluster.start();
  await until(() => existsSync(cache));
  await cluster.stop();
  const { ino, mtimeMs } = statSync(cache);

  await cluster.start();
  t.match(await next(cluster.rest(1), "INV"), /^INV0*1$/);
  await cluster.stop();
  t.has(statSync(cache), { ino, mtimeMs }, "a node would have replaced a cache that V8 rejected");
});
