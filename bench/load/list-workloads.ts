import { randomUUID } from "node:crypto";
import { Agent } from "node:http";
import type { LocalCluster } from "../../src/tools/cli/launcher/launcher.js";
import { httpCall } from "../chaos/http-call.js";
import { leaderOf, pidsOf } from "../lib/measured-cluster.js";
import { processorSeconds } from "../lib/processor-time.js";
import { checkConfirmed, checkCount, type Prepared, repeat, type Target } from "./workload.js";

const LIST_LENGTH = 1000;
const TIMEOUT_MS = 60_000;

/** Returns a function that posts to the leader's REST API. An error ends the benchmark. */
async function restCaller(cluster: LocalCluster) {
  const origin = cluster.rest(await leaderOf(cluster));
  const agent = new Agent({ keepAlive: true });
  return async (path: string, body: object): Promise<void> => {
    const outcome = await httpCall({ url: new URL(`/api/v1${path}`, origin), agent, body, timeoutMs: TIMEOUT_MS });
    if (outcome.kind !== "answered" || outcome.status !== 200) throw new Error(`${path}: ${JSON.stringify(outcome)}`);
  };
}

function newIds(): string[] {
  return Array.from({ length: LIST_LENGTH }, () => randomUUID());
}

/** One REST caller numbers lists, in turns with 64 REST callers that draw single numbers. */
export async function numberLists(target: Target): Promise<Prepared> {
  const post = await restCaller(target.cluster);
  const { prefix } = target;
  const numberList = () => post("/documents", { prefix, documents: newIds().map((id) => ({ document_ref: id })) });
  const single = { ...target, prefix: `${prefix}-ONE` };
  const drawSingle = () => post("/next", { prefix: single.prefix, document_ref: randomUUID() });
  return {
    run: async (seconds) => {
      const counts = await repeat(seconds, numberList, { callers: 1 });
      return { ...counts, acknowledged: counts.acknowledged * LIST_LENGTH };
    },
    check: (acknowledged) => checkCount(target, acknowledged),
    rival: {
      name: "Folio, single draws",
      run: (seconds) => repeat(seconds, drawSingle),
      check: (acknowledged) => checkCount(single, acknowledged),
    },
  };
}

/** One caller numbers a list and confirms it over REST. Only the confirm is measured. */
export async function confirmLists(target: Target): Promise<Prepared> {
  const { cluster, client, prefix } = target;
  const post = await restCaller(cluster);
  const pids = pidsOf(cluster);
  const numberList = () =>
    client.numberDocuments(
      prefix,
      newIds().map((documentRef) => ({ documentRef })),
    );
  const run = async (seconds: number) => {
    const total = { acknowledged: 0, failed: 0, seconds: 0, processorSeconds: 0 };
    while (total.seconds < seconds) {
      const drawn = await numberList();
      const numbers = drawn.map(({ fullNumber, messageId }) => ({
        prefix,
        full_number: fullNumber,
        message_id: messageId,
      }));
      const before = { processorSeconds: processorSeconds(pids), ms: performance.now() };
      await post("/confirm/batch", { numbers });
      total.seconds += (performance.now() - before.ms) / 1000;
      total.processorSeconds += processorSeconds(pids) - before.processorSeconds;
      total.acknowledged += numbers.length;
    }
    return total;
  };
  return { run, check: (acknowledged) => checkConfirmed(target, acknowledged) };
}
