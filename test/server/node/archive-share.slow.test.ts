import { execFileSync, spawn } from "node:child_process";
import { mkdir, rename, rm } from "node:fs/promises";
import { join } from "node:path";
import t from "tap";
import { freePorts, portVariables } from "../../../cluster/free-ports.js";
import type { Cluster } from "../../../src/tools/api-calls/responses.js";
import { cliEntry } from "../../cluster/harness/folio-cluster.js";
import { getJson, HOST } from "../../cluster/harness/real-cluster.js";
import { fetch, once, until } from "../../cluster/harness/wait.js";
import { archiveWorld, drawAndStop } from "../recovery/archive/archived-node.js";

t.test("after a short unmount, the node raises an alert and a restore has every number", async (t) => {
  const world = await archiveWorld(t);
  const port = (await freePorts(1, HOST))(1).rest;
  const node = await world.start("node", { PORT: String(port) });
  const drawArchived = async () => {
    await node.draw("INV");
    await until(() => node.backend.cluster().archive?.end?.index === node.backend.cluster().appliedIndex);
  };
  await drawArchived();
  // Imitate an unmounted network share: the archive disappears, and the node writes to the empty mount point instead.
  await rename(world.archive, world.path("share"));
  await mkdir(world.archive);
  await drawArchived();
  await rename(world.archive, world.path("mount-point"));
  await rename(world.path("share"), world.archive);
  await drawArchived();
  await until(async () => /^archive_problem\S* 1$/m.test(await (await fetch(`http://${HOST}:${port}/metrics`)).text()));
  await until(async () => /check that it is mounted/.test((await node.folio("doctor")).stdout));
  await node.stop();
  t.match(await world.restore(world.archive, "new", "--safety-distance", "0"), { code: 0 });
  t.equal(await drawAndStop(world, "new", 1), 4);
});

t.test("a node whose archive share hangs keeps serving, reports the problem, and exits on SIGTERM", async (t) => {
  const world = await archiveWorld(t);
  for (let runs = 0; runs < 2; runs++) await drawAndStop(world, "node", 5);
  // Replace the last object with a FIFO. Opening it blocks the thread, just as a hung network share does.
  const last = join(world.archive, (await world.objects()).at(-1) ?? "");
  await rm(last);
  execFileSync("mkfifo", [last]);
  const { rest, grpc, peer } = (await freePorts(1, HOST))(1);
  const ports = portVariables({ rest, grpc, peer });
  const env = { ...ports, HOST, DATA_DIR: world.path("node"), BACKUP_TO: world.archive, FRONT_PROCESSES: "0" };
  const child = spawn(process.execPath, [cliEntry, "node"], { env, stdio: "ignore" });
  t.teardown(() => child.kill("SIGKILL"));
  const view = () => getJson<Cluster>(`http://${HOST}:${rest}/api/v1/cluster`).catch(() => undefined);
  await until(async () => /no response/.test((await view())?.archive?.problem ?? ""));
  t.equal((await view())?.ready, true);
  child.kill("SIGTERM");
  t.same(await once(child, "exit"), [null, "SIGTERM"]);
});
