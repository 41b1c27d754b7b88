import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pino } from "pino";
import type { Test } from "tap";
import { Network } from "../../../../bench/chaos/network.js";
import { freePorts } from "../../../../cluster/free-ports.js";
import type { HostOptions } from "../../../../src/raft/host/options.js";
import { ReplicaHost } from "../../../../src/raft/host.js";
import type { Replica } from "../../../../src/raft/replica/replica.js";
import { until } from "../../../cluster/harness/wait.js";
import { TallyMachine } from "./tally.js";

const HOST = "127.0.0.1";
const IDS = [1, 2, 3];
/** Stands for every caller. A relay can't tell which node opened a connection, so all of them share one link. */
const ANY_CALLER = 0;
/** Longer than the default, so that a busy machine doesn't fail a test. */
export const DEADLINE_MS = 30_000;

/** Three replicas in this process, on LevelDB and gRPC with a short election timeout, connected through relays. */
export async function relayedHosts(t: Test, options: Partial<HostOptions> = {}) {
  const folder = await mkdtemp(join(tmpdir(), "folio-test-"));
  const ports = await freePorts(IDS.length, HOST);
  const network = new Network();
  const peers = await Promise.all(
    IDS.map(async (id) => ({ id, address: `${HOST}:${await network.proxy(id, ports(id).peer, () => ANY_CALLER)}` })),
  );
  const running = new Map<number, { readonly host: ReplicaHost; readonly replica: Replica }>();
  const start = async (nodeId: number) => {
    const host = await ReplicaHost.open({
      nodeId,
      peers,
      address: peers[nodeId - 1]?.address ?? "",
      dataDir: join(folder, `${nodeId}`),
      heartbeatMs: 50,
      electionTimeoutMs: 300,
      maxClockSkewMs: 5000,
      requestDeadlineMs: DEADLINE_MS,
      listen: { host: HOST, port: ports(nodeId).peer },
      logger: pino({ level: "silent" }),
      fatal: (failure) => void t.error(failure),
      ...options,
    });
    const replica = host.mount([new TallyMachine(host.state)]);
    running.set(nodeId, { host, replica });
    await host.start();
    return replica;
  };
  const stop = async (nodeId: number) => {
    await running.get(nodeId)?.host.stop();
    running.delete(nodeId);
  };
  t.teardown(async () => {
    network.shape(() => ({}));
    await Promise.all(IDS.map(stop));
    await network.close();
    await rm(folder, { recursive: true, force: true });
  });
  const replicas = await Promise.all(IDS.map(start));
  await until(() => replicas.every((replica) => replica.view().ready), { what: "all nodes to be ready" });
  /** All bytes that have crossed any link. */
  const bytes = () => IDS.reduce((sum, id) => sum + network.bytes(id, ANY_CALLER) + network.bytes(ANY_CALLER, id), 0);
  return { network, replicas, start, stop, bytes };
}
