import { randomUUID } from "node:crypto";
import autocannon from "autocannon";
import type { LocalCluster } from "../../src/cli/launcher/launcher.js";
import type { DrawnNumber, FolioClient } from "../../src/client/index.js";
import { GetStatusRequest } from "../../src/generated/sequentialid/sequential_id.js";
import { frameOf } from "../drivers/grpc-frame.js";
import { http2Load } from "../drivers/http2-load.js";
import { disagreement, type GrpcCall, type LoadOutcome } from "../drivers/load.js";
import { leaderOf } from "../lib/measured-cluster.js";
import type { WorkloadName } from "./options.js";

const CALLERS = 64;
const CONFIRMS_PER_CALL = 100;
const DAYS = 120;
const DAY_MS = 86_400_000;

type Counts = Pick<LoadOutcome, "acknowledged" | "failed" | "seconds">;

/** A workload that is ready to run on one system. */
export interface Prepared {
  run(seconds: number): Promise<Counts>;
  /** How the system's state disagrees with this many acknowledged operations; "" if it agrees. */
  check?(acknowledged: number): Promise<string>;
}

interface Target {
  readonly cluster: LocalCluster;
  readonly client: FolioClient;
  /** A sequence that hasn't been used yet. */
  readonly prefix: string;
}

/** Each caller repeats the operation until the time is up. An error ends the benchmark, since the client retries. */
async function repeat(seconds: number, operation: () => Promise<unknown>, finish?: () => unknown): Promise<Counts> {
  const startMs = performance.now();
  let acknowledged = 0;
  const caller = async () => {
    for (; performance.now() < startMs + seconds * 1000; acknowledged++) await operation();
  };
  await Promise.all(Array.from({ length: CALLERS }, caller));
  await finish?.();
  return { acknowledged, failed: 0, seconds: (performance.now() - startMs) / 1000 };
}

function drawOne({ client, prefix }: Target): Promise<DrawnNumber> {
  return client.next(prefix, { documentRef: randomUUID() });
}

async function checkCount({ client, prefix }: Target, acknowledged: number): Promise<string> {
  const { totalGenerated, reserved } = await client.status(prefix);
  return reserved > 0 ? `STILL RESERVED: ${reserved}` : disagreement(totalGenerated, { acknowledged, unknownMax: 0 });
}

/** A workload after which every number must be confirmed. */
function confirming(target: Target, operation: () => Promise<unknown>, finish?: () => unknown): Prepared {
  const check = async (acknowledged: number) => {
    let after = "";
    do {
      const page = await target.client.unconfirmed(target.prefix, { drawnBefore: "2999-01-01T00:00:00Z", after });
      if (page.numbers[0] !== undefined) return `UNCONFIRMED: ${page.numbers[0].firstFullNumber}`;
      after = page.next ?? "";
    } while (after !== "");
    return checkCount(target, acknowledged);
  };
  return { run: (seconds) => repeat(seconds, operation, finish), check };
}

/** Repeats one gRPC call. @param address host:port */
export function reading(address: string, call: GrpcCall): Prepared {
  const [host = "", port] = address.split(":");
  return {
    run: (seconds) => http2Load.run({ host, port: Number(port), prefix: "", inFlight: CALLERS, seconds, call }),
  };
}

/** A follower, unless there is only one node. */
async function followerOf(cluster: LocalCluster): Promise<number> {
  const leader = await leaderOf(cluster);
  return cluster.ids.find((id) => id !== leader) ?? leader;
}

export const WORKLOADS: Readonly<Record<WorkloadName, (target: Target) => Prepared | Promise<Prepared>>> = {
  draw: (target) => ({
    run: (seconds) => repeat(seconds, () => drawOne(target)),
    check: (acknowledged) => checkCount(target, acknowledged),
  }),
  confirm: (target) => confirming(target, async () => target.client.confirm(await drawOne(target))),
  "confirm-batch": (target) => {
    // A release without this call has to confirm each number.
    if (typeof target.client.confirmBatch !== "function") return WORKLOADS.confirm(target);
    const drawn: DrawnNumber[] = [];
    const confirmAll = () => drawn.length > 0 && target.client.confirmBatch(drawn.splice(0));
    const issue = async () => drawn.push(await drawOne(target)) === CONFIRMS_PER_CALL && confirmAll();
    return confirming(target, issue, confirmAll);
  },
  reserve: (target) =>
    confirming(target, async () => {
      const { reservationId } = await target.client.reserve(target.prefix, { ttlSeconds: 600 });
      await target.client.confirm(reservationId, { documentRef: randomUUID() });
    }),
  status: async (target) => {
    const { cluster, prefix } = target;
    await drawOne(target);
    const frame = frameOf(GetStatusRequest.encode(GetStatusRequest.fromPartial({ prefix })).finish());
    const path = "/sequentialid.SequentialIDService/GetStatus";
    return reading(cluster.grpc(await followerOf(cluster)), { path, frame });
  },
  "daily-status": async ({ cluster, client, prefix }) => {
    await client.updateConfig(prefix, { template: "{PREFIX}-{YYYY}{MM}{DD}-{SEQ}", resetRule: "daily" });
    const days = Array.from({ length: DAYS }, (_, ago) => new Date(Date.now() - ago * DAY_MS));
    await Promise.all(days.map((day) => client.next(prefix, { documentDate: day.toISOString().slice(0, 10) })));
    const url = `${cluster.rest(await followerOf(cluster))}/api/v1/status/${prefix}`;
    const run = async (duration: number) => {
      const result = await autocannon({ url, connections: CALLERS, duration });
      return { acknowledged: result["2xx"], failed: result.non2xx + result.errors, seconds: result.duration };
    };
    return { run };
  },
};
