import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { DAY_MS } from "../../src/lib/time.js";
import type { NodeControl } from "../chaos/systems/preload.js";
import { rate } from "../load.js";
import { streamLoad } from "../stream-load.js";
import { agreedLeader } from "./rest-calls.js";
import type { ClusterShape, Findings, ScenarioContext } from "./scenario.js";

const IN_FLIGHT = 64;
const START_MS = 5000;

/**
 * Starts a stopped cluster with clocks that read shortly before midnight UTC, when all nodes hash their rows. It measures
 * draws for the same time before and after midnight. A digest of three million documents outlasts that.
 */
export async function measureDigest(context: ScenarioContext, shape: ClusterShape): Promise<Findings> {
  const { seconds } = context.parameters;
  const midnight = Date.now() + START_MS + 3 * seconds * 1000;
  const control: NodeControl = { proxies: {}, diskDelayMs: 0, clockOffsetMs: DAY_MS - (midnight % DAY_MS) };
  const file = join(context.folder, "clock.json");
  writeFileSync(file, JSON.stringify(control));
  const env = {
    NODE_OPTIONS: `--import=${import.meta.resolve("../chaos/systems/preload.js")}`,
    CHAOS_CONTROL_FILE: file,
  };
  const cluster = await context.cluster({ ...shape, env });
  const [host = "", port] = cluster.grpc(await agreedLeader(cluster)).split(":");
  const drawFor = (seconds: number) =>
    streamLoad.run({ host, port: Number(port), prefix: "DIGEST", inFlight: IN_FLIGHT, seconds });
  const warmUpSeconds = (midnight - Date.now()) / 1000 - seconds;
  if (warmUpSeconds <= 0) return { tables: [], faults: [], misses: ["the nodes started too late to measure a digest"] };
  await drawFor(warmUpSeconds);
  const outcomes = [await drawFor((midnight - Date.now()) / 1000), await drawFor(seconds)];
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
