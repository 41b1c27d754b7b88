import type { LocalCluster } from "../../src/tools/cli/launcher/launcher.js";
import { streamLoad } from "../drivers/stream-load.js";
import { pidsOf } from "../lib/measured-cluster.js";
import { bytesWritten, processorSeconds } from "../lib/processor-time.js";
import { BOOK } from "./book-builder.js";
import { untilIdle } from "./footprint.js";
import type { Findings, ScenarioContext } from "./scenario.js";

/** LevelDB only starts to rewrite a large state after some tens of thousands of draws, so the last round counts. */
const ROUNDS = 3;
const COST_RATIO_MAX = 1.5;
const BYTES_PER_DRAW_MAX = 8000;
const IDLE_SECONDS_MAX = 600;

/** Draws for new documents, and waits for the compactions that they cause. */
async function measureRound(node: LocalCluster, { clients: inFlight, seconds }: ScenarioContext["parameters"]) {
  const [host = "", port] = node.grpc(1).split(":");
  const pids = pidsOf(node);
  const before = { processor: processorSeconds(pids), bytes: bytesWritten(pids) };
  const { acknowledged, failed } = await streamLoad.run({ host, port: Number(port), prefix: BOOK, inFlight, seconds });
  await untilIdle(node, IDLE_SECONDS_MAX);
  return {
    acknowledged,
    failed,
    rate: acknowledged / seconds,
    us: ((processorSeconds(pids) - before.processor) / acknowledged) * 1e6,
    bytes: (bytesWritten(pids) - before.bytes) / acknowledged,
  };
}

/**
 * Lets a single node with large books and a new one take turns in drawing.
 * @returns the findings, and how many numbers the books gained
 */
export async function compareDraws(
  context: ScenarioContext,
  filled: LocalCluster,
): Promise<Findings & { readonly drawn: number }> {
  const fresh = await context.cluster({ nodes: 1, env: { FRONT_PROCESSES: "0" } });
  const rows: (string | number)[][] = [];
  const misses: string[] = [];
  let [drawn, failed] = [0, 0];
  for (let round = 1; round <= ROUNDS; round++) {
    const small = await measureRound(fresh, context.parameters);
    const large = await measureRound(filled, context.parameters);
    drawn += large.acknowledged;
    failed += small.failed + large.failed;
    for (const [name, { rate, us, bytes }] of Object.entries({ new: small, filled: large })) {
      rows.push([round, name, rate.toFixed(0), us.toFixed(0), bytes.toFixed(0)]);
      context.say(`round ${round} on the ${name} node: ${rate.toFixed(0)} draws/s, ${us.toFixed(0)} µs each`);
    }
    if (round < ROUNDS) continue;
    const ratio = large.us / small.us;
    if (ratio > COST_RATIO_MAX) misses.push(`a draw on the filled node takes ${ratio.toFixed(2)} times the CPU time`);
    if (large.bytes > BYTES_PER_DRAW_MAX)
      misses.push(`a draw on the filled node writes ${large.bytes.toFixed(0)} bytes`);
  }
  await fresh.stop();
  const head = ["round", "node", "draws/s", "processor µs", "bytes written"];
  const faults = failed === 0 ? [] : [`${failed} draws failed`];
  return { tables: [{ title: "a draw with a new document", head, rows }], faults, misses, drawn };
}
