import type { LocalCluster } from "../../src/tools/cli/launcher/launcher.js";
import { streamLoad } from "../drivers/stream-load.js";
import { pidsOf } from "../lib/measured-cluster.js";
import { bytesWritten, processorSeconds } from "../lib/processor-time.js";
import { compareTally } from "./fill.js";
import { agreedLeader } from "./rest-calls.js";
import type { Findings } from "./scenario.js";

const PREFIX = "DOCUMENTS";
const IN_FLIGHT = 64;
/** LevelDB compacts in bursts, so each row of the table averages a sixth of all draws. */
const STAGES = 6;
const WARM_UP_SECONDS = 10;
const SLICE_SECONDS = 2;
const COST_RATIO_MAX = 1.2;

/** Fills a new cluster with documents over one gRPC stream, and measures how the cost of a draw changes on the way. */
export async function fillWithDocuments(
  cluster: LocalCluster,
  documents: number,
  say: (text: string) => void,
): Promise<Findings> {
  const tally = { acknowledged: 0, unknownMax: 0, failed: 0 };
  const drawFor = async (seconds: number) => {
    const [host = "", port] = cluster.grpc(await agreedLeader(cluster)).split(":");
    const outcome = await streamLoad.run({ host, port: Number(port), prefix: PREFIX, inFlight: IN_FLIGHT, seconds });
    if (outcome.acknowledged === 0) throw new Error(`no draw succeeded after ${tally.acknowledged} documents`);
    for (const name of ["acknowledged", "unknownMax", "failed"] as const) tally[name] += outcome[name];
  };
  const sample = () => ({
    draws: tally.acknowledged,
    seconds: performance.now() / 1000,
    processor: processorSeconds(pidsOf(cluster)),
    bytes: bytesWritten(pidsOf(cluster)),
  });
  await drawFor(WARM_UP_SECONDS);
  const stages: { documents: number; rate: number; us: number; bytes: number }[] = [];
  while (stages.length < STAGES) {
    const before = sample();
    do await drawFor(SLICE_SECONDS);
    while (tally.acknowledged < ((stages.length + 1) * documents) / STAGES);
    const after = sample();
    const draws = after.draws - before.draws;
    const perNode = (total: number) => total / draws / cluster.ids.length;
    stages.push({
      documents: after.draws,
      rate: draws / (after.seconds - before.seconds),
      us: perNode(after.processor - before.processor) * 1e6,
      bytes: perNode(after.bytes - before.bytes),
    });
    say(`${after.draws} of ${documents} documents`);
  }
  const ratio = (us: number) => us / (stages[0]?.us ?? us);
  const last = ratio(stages.at(-1)?.us ?? 0);
  return {
    tables: [
      {
        title: "a draw with a new document, on each node",
        head: ["up to documents", "draws/s", "processor µs", "ratio", "bytes written"],
        rows: stages.map((stage) => [
          stage.documents,
          stage.rate.toFixed(0),
          stage.us.toFixed(0),
          ratio(stage.us).toFixed(2),
          stage.bytes.toFixed(0),
        ]),
      },
    ],
    faults: (await compareTally(cluster, PREFIX, tally)).faults,
    misses: last > COST_RATIO_MAX ? [`the last draws cost ${last.toFixed(2)} times as much as the first`] : [],
  };
}
