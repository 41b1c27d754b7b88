import { join } from "node:path";
import type { LocalCluster } from "../../src/cli/launcher/launcher.js";
import { writeFileAtomic } from "../../src/lib/atomic-file.js";
import { DAY_MS } from "../../src/lib/time.js";
import type { NodeControl } from "../chaos/systems/preload.js";
import { rate } from "../load.js";
import { streamLoad } from "../stream-load.js";
import { agreedLeader } from "./rest-calls.js";
import type { Findings, ScenarioContext } from "./scenario.js";

const IN_FLIGHT = 64;

/** The nodes hash their rows when a UTC day begins, so they need clocks that can be moved. */
export async function movableClocks(folder: string) {
  const file = join(folder, "clock.json");
  const move = (clockOffsetMs: number) =>
    writeFileAtomic(file, JSON.stringify({ proxies: {}, diskDelayMs: 0, clockOffsetMs } satisfies NodeControl));
  await move(0);
  const preload = import.meta.resolve("../chaos/systems/preload.js");
  return { env: { NODE_OPTIONS: `--import=${preload}`, CHAOS_CONTROL_FILE: file }, startNextDay: () => move(DAY_MS) };
}

/** Measures draws for the same time before and after a digest begins. A digest of three million documents outlasts that. */
export async function measureDigest(
  { parameters }: ScenarioContext,
  cluster: LocalCluster,
  startNextDay: () => Promise<void>,
): Promise<Findings> {
  const [host = "", port] = cluster.grpc(await agreedLeader(cluster)).split(":");
  const plan = { host, port: Number(port), prefix: "DIGEST", inFlight: IN_FLIGHT, seconds: parameters.seconds };
  const before = await streamLoad.run(plan);
  await startNextDay();
  const outcomes = [before, await streamLoad.run(plan)];
  const rows = outcomes.map((outcome, place) => [
    place === 0 ? "without a digest" : "once a digest has begun",
    rate(outcome).toFixed(0),
    outcome.latencyMs.p50.toFixed(1),
    outcome.latencyMs.p99.toFixed(1),
  ]);
  return {
    tables: [
      { title: `${IN_FLIGHT} callers beside the digest of all rows`, head: ["", "draws/s", "p50 ms", "p99 ms"], rows },
    ],
    faults: outcomes.flatMap(({ failed }) => (failed > 0 ? [`${failed} draws failed around a digest`] : [])),
    misses: [],
  };
}
