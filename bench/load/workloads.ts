import { randomUUID } from "node:crypto";
import autocannon from "autocannon";
import type { DrawnNumber } from "../../src/client/index.js";
import { GetStatusRequest } from "../../src/generated/sequentialid/sequential_id.js";
import type { LocalCluster } from "../../src/tools/cli/launcher/launcher.js";
import { frameOf } from "../drivers/grpc-frame.js";
import { http2Load } from "../drivers/http2-load.js";
import type { GrpcCall } from "../drivers/load.js";
import { leaderOf } from "../lib/measured-cluster.js";
import { confirmLists, numberLists } from "./list-workloads.js";
import type { WorkloadName } from "./options.js";
import { CALLERS, checkConfirmed, checkCount, drawOne, type Prepared, repeat, type Target } from "./workload.js";

const CONFIRMS_PER_CALL = 100;
const DAYS = 120;
const DAY_MS = 86_400_000;

/** A workload after which every number must be confirmed. */
function confirming(target: Target, operation: () => Promise<unknown>, finish?: () => unknown): Prepared {
  return {
    run: (seconds) => repeat(seconds, operation, { finish }),
    check: (acknowledged) => checkConfirmed(target, acknowledged),
  };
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

type Workload = (target: Target) => Prepared | Promise<Prepared>;

export const WORKLOADS: Readonly<Record<WorkloadName, Workload>> = {
  draw: (target) => ({
    run: (seconds) => repeat(seconds, () => drawOne(target)),
    check: (acknowledged) => checkCount(target, acknowledged),
  }),
  confirm: (target) => confirming(target, async () => target.client.confirm(await drawOne(target))),
  "confirm-batch": (target) => {
    const drawn: DrawnNumber[] = [];
    const confirmAll = () => drawn.length > 0 && target.client.confirmBatch(drawn.splice(0));
    const issue = async () => drawn.push(await drawOne(target)) === CONFIRMS_PER_CALL && confirmAll();
    return confirming(target, issue, confirmAll);
  },
  list: numberLists,
  "list-confirm": confirmLists,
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
