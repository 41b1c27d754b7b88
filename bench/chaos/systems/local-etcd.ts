import { rmSync } from "node:fs";
import { join } from "node:path";
import { freePorts } from "../../../cluster/free-ports.js";
import { initialMemberIds } from "../../../src/tools/cli/launcher/control.js";
import { host } from "../../../src/tools/cli/launcher/launcher.js";
import { runProgram } from "../../lib/child.js";
import { callEtcd, drawCall, type EtcdMember, etcdStatus, spawnEtcd } from "../../systems/etcd.js";
import type { ServerProcess } from "../../systems/server-process.js";
import { Network } from "../network.js";
import { forAll, type LocalSystem, localInjectors, onEachNode, type Processes } from "../system.js";
import { connectToEtcd } from "./etcd-connection.js";

const ONLY_FOLIO = "the benchmark only reads Folio's events and logs";
const LEFT_OUT: LocalSystem["leftOut"] = {
  "power cut": "the benchmark can't see what etcd has synced",
  events: ONLY_FOLIO,
  "same state": ONLY_FOLIO,
  "no broken invariant": ONLY_FOLIO,
};

/** The processes of an etcd cluster whose members advertise proxies as their peer addresses. */
class EtcdProcesses implements Processes {
  readonly members: EtcdMember[] = [];
  readonly running = new Map<number, ServerProcess>();
  /** Each node's member id, which changes when it joins again. */
  readonly #ids = new Map<number, bigint>();
  readonly #folder: string;
  readonly #flags: readonly string[];

  constructor(folder: string, flags: readonly string[]) {
    this.#folder = folder;
    this.#flags = flags;
  }

  member(node: number): EtcdMember {
    return this.members[node - 1] as EtcdMember;
  }

  /** etcd's peers name their member id in a header of each request. */
  identify(data: Buffer): number | undefined {
    const id = /\r\nX-Server-From: ([0-9a-f]+)\r\n/.exec(data.toString("latin1"))?.[1];
    return id === undefined ? undefined : [...this.#ids].find(([, known]) => known === BigInt(`0x${id}`))?.[0];
  }

  async kill(node: number, signal: NodeJS.Signals): Promise<void> {
    const server = this.running.get(node);
    if (signal === "SIGSTOP" || signal === "SIGCONT") return server?.signal(signal);
    this.running.delete(node);
    await server?.stop(signal);
  }

  async restart(node: number, state: "new" | "existing" = "existing"): Promise<void> {
    const member = this.member(node);
    const server = spawnEtcd(this.#folder, member, this.members, [...this.#flags, "--initial-cluster-state", state]);
    this.running.set(node, server);
    await server.waitUntil(async () => {
      const { header, leader } = await etcdStatus(member.clientUrl);
      this.#ids.set(node, BigInt(header.member_id));
      return leader !== undefined;
    });
  }

  /** Stops the member first, as the launcher of Folio's nodes does. */
  async remove(node: number): Promise<void> {
    await this.kill(node, "SIGTERM");
    await this.#reconfigure(node, "remove", { ID: String(this.#ids.get(node)) }, this.members.length - 1);
    rmSync(join(this.#folder, this.member(node).name), { recursive: true });
  }

  async add(node: number): Promise<void> {
    const peerURLs = [this.member(node).advertisedPeerUrl];
    const members = await this.#reconfigure(node, "add", { peerURLs }, this.members.length);
    this.#ids.set(node, BigInt(members.find((member) => member.peerURLs[0] === peerURLs[0])?.ID ?? 0));
    await this.restart(node);
  }

  /** Repeats a change until all other members report the new size. */
  async #reconfigure(node: number, change: string, body: object, size: number) {
    type List = { readonly members: readonly { readonly ID: string; readonly peerURLs: readonly string[] }[] };
    const others = this.members.filter((member) => member !== this.member(node)).map(({ clientUrl }) => clientUrl);
    let lists: List[] = [];
    await [...this.running.values()][0]?.waitUntil(async () => {
      await callEtcd(others[0] as string, `/v3/cluster/member/${change}`, body).catch(() => undefined);
      lists = await Promise.all(others.map((url) => callEtcd<List>(url, "/v3/cluster/member/list", {})));
      return lists.every(({ members }) => members.length === size);
    });
    return lists[0]?.members ?? [];
  }
}

/** etcd as processes on this machine. The faults of disks and clocks don't apply, because they are injected into Node.js. */
export async function localEtcd(
  folder: string,
  nodeCount: number,
  flags: readonly string[],
  electionTimeoutMs: string | undefined,
): Promise<LocalSystem> {
  const nodes = initialMemberIds(nodeCount);
  const network = new Network();
  const processes = new EtcdProcesses(folder, [
    // etcd wants five heartbeats in an election timeout, so a shorter one also needs Folio's heartbeat.
    ...(electionTimeoutMs === undefined ? [] : ["--heartbeat-interval", "50", "--election-timeout", electionTimeoutMs]),
    // Folio has pre-vote too. The strict check would refuse a membership change for 5 s after any fault.
    "--pre-vote",
    "--strict-reconfig-check=false",
    ...flags,
  ]);
  const version = /\d+\.\d+\.\d+/.exec(await runProgram("etcd", ["--version"], 60_000))?.[0];
  const timeouts =
    electionTimeoutMs === undefined ? "default timeouts" : `an election timeout of ${electionTimeoutMs} ms`;
  const origin = (node: number) => processes.member(node).clientUrl;
  return {
    name: "etcd",
    description: `${nodeCount} processes of version ${version} with pre-vote and ${timeouts}. All callers use gRPC, its fastest interface, and a draw is one transaction that is safe to retry.`,
    product: "etcd",
    network,
    pid: (node) => processes.running.get(node)?.pid,
    address: (node) => new URL(origin(node)).host,
    loadTarget: (node, prefix) => ({
      host,
      port: Number(new URL(origin(node)).port),
      prefix,
      call: drawCall(prefix, "document"),
    }),
    injectors: {
      ...localInjectors(processes, network),
      member: onEachNode(
        (node) => processes.remove(node),
        (node) => processes.add(node),
      ),
    },
    leftOut: LEFT_OUT,
    alarms: async () => [],
    crashes: async () =>
      [...processes.running].flatMap(([node, server]) => (server.hasEnded ? `node ${node} exited by itself` : [])),
    async start() {
      const ports = await freePorts(nodeCount, host);
      const url = (port: number) => `http://${host}:${port}`;
      for (const node of nodes) {
        const { rest, peer } = ports(node);
        const proxy = await network.proxy(node, peer, (data) => processes.identify(data));
        processes.members.push({
          name: `n${node}`,
          clientUrl: url(rest),
          peerUrl: url(peer),
          advertisedPeerUrl: url(proxy),
        });
      }
      await forAll(nodes, (node) => processes.restart(node, "new"));
      // The first connections were opened before the member ids were known, so the proxies couldn't tell whose they are.
      network.set(() => "cut");
      network.set(() => "open");
    },
    connect: (style) =>
      connectToEtcd(
        nodes.map((node) => new URL(origin(node)).host),
        style,
      ),
    async leadingTerm(node) {
      const status = await etcdStatus(origin(node)).catch(() => undefined);
      return status !== undefined && status.leader === status.header.member_id ? Number(status.raftTerm) : undefined;
    },
    async stop() {
      await forAll(nodes, (node) => processes.kill(node, "SIGKILL"));
      await network.close();
    },
  };
}
