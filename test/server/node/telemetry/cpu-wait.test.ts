import { Registry } from "prom-client";
import t from "tap";
import { readCpuWaitMs, watchCpuWait } from "../../../../src/server/node/telemetry/metrics/cpu-wait.js";
import { slowdowns } from "../../../../src/tools/doctor/diagnose.js";
import type { NodeReport } from "../../../../src/tools/doctor/node-report.js";
import { withoutFile } from "../../../support/probes.js";

const cluster = { cluster_id: "c", node_id: 1, leader_id: null, nodes: [] };

t.test("doctor has a note for ten minutes after a node has waited for a CPU most of the time", async (t) => {
  const registry = new Registry();
  const stopping = new AbortController();
  t.teardown(() => stopping.abort());
  const intervals = t.capture(globalThis, "setInterval", setInterval);
  const reading = { atMs: 0, waitMs: 60_000 };
  watchCpuWait(registry, stopping.signal, () => ({ ...reading }));
  const [sample, intervalMs] = (intervals()[0]?.args ?? []) as unknown as [() => void, number];
  // Simulates `seconds` in which the node waits for a CPU for this share of the time, and returns doctor's notes.
  const notesAfter = async (seconds: number, share: number) => {
    for (let passedMs = 0; passedMs < 1000 * seconds; passedMs += intervalMs) {
      reading.atMs += intervalMs;
      reading.waitMs += share * intervalMs;
      sample();
    }
    const report = { address: "a:8080", cluster, metrics: await registry.metrics() } as unknown as NodeReport;
    return slowdowns([report]);
  };
  t.same(await notesAfter(60, 0.3), []);
  const note = { about: "node 1 (a:8080)", problem: /waited for a CPU up to 75% of the time/, remedy: /CPU limit/ };
  t.match(await notesAfter(5, 0.75), [note]);
  t.match(await notesAfter(590, 0), [note]);
  t.same(await notesAfter(10, 0), []);
});

t.test("the wait is read from Linux, and left out elsewhere", { skip: withoutFile("/proc/self/schedstat") }, (t) => {
  t.ok(readCpuWaitMs() >= 0 && readCpuWaitMs() < 1000 * process.uptime());
  const registry = new Registry();
  watchCpuWait(registry, AbortSignal.abort(), () => ({ atMs: 0, waitMs: Number.NaN }));
  t.same(registry.getMetricsAsArray(), []);
  t.end();
});
