import { join } from "node:path";
import { writeFileAtomic } from "../../src/lib/atomic-file.js";
import { DAY_MS } from "../../src/lib/time.js";
import type { LocalCluster } from "../../src/tools/cli/launcher/launcher.js";
import type { NodeControl } from "../chaos/systems/preload.js";
import { rate } from "../drivers/load.js";
import { streamLoad } from "../drivers/stream-load.js";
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
  return { env: { NODE_OPTIONS: `--import=${preload}`, CHAOS_CONTROL_FILE: file }, moveClocks: move };
}

/** Measures draws for the same time before and after a digest begins. A digest of three million documents outlasts that. */
export async function measureDigest(
  { parameters }: ScenarioContext,
  cluster: LocalCluster,
  moveClocks: (offsetMs: number) => Promise<void>,
): Promise<Findings> {
  const drawFor = async (seconds: number) => {
    const [host = "", port] = cluster.grpc(await agreedLeader(cluster)).split(":");
    return streamLoad.run({ host, port: Number(port), prefix: "DIGEST", inFlight: IN_FLIGHT, seconds });
  };
  const measuredSeconds = 3 * parameters.seconds;
  const midnight = Date.now() + (parameters.seconds + measuredSeconds) * 1000;
  await moveClocks(DAY_MS - (midnight % DAY_MS));
  // A leader hands over leadership when its clock jumps, which would distort the figures. These draws aren't counted.
  await drawFor(parameters.seconds);
  const secondsLeft = (midnight - Date.now()) / 1000;
  const outcomes = [await drawFor(Math.max(0, secondsLeft)), await drawFor(measuredSeconds)];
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
    misses: secondsLeft > 0 ? [] : ["the digest began before the draws without one were measured"],
  };
}
