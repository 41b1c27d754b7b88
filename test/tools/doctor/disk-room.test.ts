import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { Registry } from "prom-client";
import t from "tap";
import { StateSize } from "../../../src/raft/host/state-size.js";
import { registerStateGauges } from "../../../src/server/node/telemetry/metrics/disk.js";
import { formatStorageReport, storageNotes, storageReport } from "../../../src/tools/doctor/disk-room.js";
import type { NodeReport } from "../../../src/tools/doctor/node-report.js";
import { ADMIN_KEY, inProcessCluster } from "../../cluster/harness/real-cluster.js";
import { temporaryFolder } from "../../support/temporary-folder.js";
import { folio } from "../cli/harness/command-line.js";

/** The report of a node whose gauges have these values, in GiB. It is ready unless it is fetching a snapshot. */
function node(id: number, gauges: { state?: number; snapshot?: number; disk_free?: number; disk_size?: number }) {
  const lines = Object.entries(gauges).map(([name, size]) => `storage_${name}_bytes ${size * 1024 ** 3}\n`);
  const cluster = { node_id: id, ready: gauges.snapshot === undefined };
  return { address: `host-${id}`, cluster, metrics: lines.join("") } as NodeReport;
}

t.test("doctor notes each node that has no room for a second copy of the state", async (t) => {
  const reports = [node(1, { state: 13, disk_free: 7 }), node(2, { state: 13, disk_free: 14 })];
  t.match(storageNotes(reports), [/^node 1 \(host-1\): its disk has room for 7.0 GiB, but it needs 13.0 GiB .*To do/]);
  t.equal(
    formatStorageReport(storageReport(reports)),
    "The state takes 13.0 GiB on disk, and the fullest node has 7.0 GiB free.",
  );
});

t.test("doctor says how far a copy is, and whether the rest will fit", async (t) => {
  const notesWith = (free: number) =>
    storageNotes([node(1, { state: 10, disk_free: 50 }), node(4, { state: 0, snapshot: 0.5, disk_free: free })]);
  t.same(notesWith(9.6), ["node 4 (host-4) has copied 512.0 MiB of about 10.0 GiB"]);
  t.match(notesWith(9), [/has copied/, /^node 4 .* room for 9.5 GiB, but it needs 10.0 GiB/]);
  const amongOthers = [node(1, { disk_free: 50 }), node(4, { state: 0, snapshot: 0.5, disk_free: 9 })];
  t.same(storageNotes(amongOthers), ["node 4 (host-4) has copied 512.0 MiB so far"]);
});

t.test("doctor leaves out nodes without storage metrics, and disks that report no size", async (t) => {
  const reports = [node(1, { disk_free: 1 }), node(2, { state: 5, disk_free: 0, disk_size: 0 })];
  t.same(storageReport(reports), []);
  t.same(storageNotes([...reports, node(3, { state: 5, disk_free: 6 })]), []);
});

t.test("the gauges follow a snapshot from its first file to its installation", async (t) => {
  const root = temporaryFolder(t);
  const folder = (generation: number) => join(root, `state-${generation}`);
  const fill = (generation: number, files: number) => {
    mkdirSync(folder(generation), { recursive: true });
    for (let file = 0; file < files; file++) writeFileSync(join(folder(generation), `${file}.ldb`), "ten bytes.");
  };
  let generation = 1;
  const registry = new Registry();
  registerStateGauges(registry, new StateSize(() => ({ current: folder(generation), next: folder(generation + 1) })));
  const sizes = async () => (await registry.getMetricsAsJSON()).map(({ values }) => values[0]?.value);
  fill(1, 3);
  t.same(await sizes(), [30, 0]);
  fill(2, 130);
  t.same(await sizes(), [30, 1300]);
  generation = 2;
  t.same(await sizes(), [1300, 0]);
});

t.test("doctor shows the size of a real node's state", async (t) => {
  const cluster = await inProcessCluster(t, { nodes: 1 });
  const doctor = (output: string) =>
    folio(["doctor", "--server", cluster.rest(1), "--api-key", ADMIN_KEY, "-o", output]);
  const { storage } = JSON.parse((await doctor("json")).stdout);
  t.match(storage, [{ node_id: 1, snapshot_bytes: 0 }]);
  t.ok(storage[0].state_bytes > 0 && storage[0].free_bytes > 0);
  t.match((await doctor("table")).stdout, /^The state takes \d+\.\d MiB on disk, and the fullest node has .* free\.$/m);
});
