import t from "tap";
import type { GoClient } from "../../bench/drivers/go-load.js";
import { getNext } from "../../bench/drivers/grpc-frame.js";
import type { ArrivalOutcome } from "../../bench/drivers/load.js";
import { type FreshSystem, measureArrivals } from "../../bench/load/random-arrivals.js";
import { formatTables } from "../../bench/load/report.js";

/** A fake system that reports its number of earlier draws as its latency, so a result shows how warmed up it was. */
function countingSystem(drawsPerLoad: number) {
  const counters = new Map<string, number>();
  const load = async (counter: string, acknowledged: number): Promise<ArrivalOutcome> => {
    const ms = [...counters.values()].reduce((sum, count) => sum + count, 0);
    counters.set(counter, (counters.get(counter) ?? 0) + acknowledged);
    const latencyMs = { p50: ms, p95: ms, p99: ms, p999: ms, max: ms };
    return { acknowledged, failed: 0, unknownMax: 0, seconds: 1, latencyMs };
  };
  const client: GoClient = {
    inLoop: () => (counter) => load(counter, drawsPerLoad),
    atRandom: (_, counter, { ratePerSecond }) => load(counter, ratePerSecond),
  };
  const system: FreshSystem = {
    name: "Folio",
    start: async () => ({
      grpc: { host: "127.0.0.1", port: 0, call: getNext },
      goClient: { program: "folio", addresses: [] },
      pids: [],
      count: async (counter) => counters.get(counter) ?? 0,
      stop: async () => counters.clear(),
    }),
  };
  const goClients = new Map([["folio", client] as const]);
  return (rates: number[]) =>
    measureArrivals([system], { rates, runs: 1, seconds: 1, guard: "document", warmAfter: 300, goClients, say() {} });
}

t.test("each rate is measured on a new cluster, and again once it has made enough draws", async (t) => {
  // `steady` has the results of the new cluster, and `warm` those after at least 300 draws. At 20 per second, the first
  // measurement draws 20 and the warm-up 3 × 100, which gives 320. At 1000 per second, no warm-up is needed.
  const { steady, warm } = await countingSystem(100)([20, 1000]);
  t.match(steady, [{ latencyMs: { p99: 0 } }, { latencyMs: { p99: 0 } }]);
  t.match(warm, [
    { ratePerSecond: 20, latencyMs: { p99: 320 }, answered: 20 },
    { ratePerSecond: 1000, latencyMs: { p99: 1000 }, answered: 1000 },
  ]);
  const tables = formatTables({ rows: [], compared: [], steady, warm, spread: [], stock: [], kills: [] });
  t.match(tables, [/at random, new cluster/, /at random, warm cluster/]);
});

t.test("a cluster that stops answering ends the warm-up with an error", async (t) => {
  await t.rejects(countingSystem(0)([20]), /Folio answered no call/);
});
