import { join } from "node:path";
import { BinaryWriter } from "@bufbuild/protobuf/wire";
import { freePorts } from "../../cluster/free-ports.js";
import { isInstalled } from "../child.js";
import { frameOf } from "../grpc-frame.js";
import type { GrpcCall, LoadGenerator, LoadOutcome } from "../load.js";
import type { OtherSystem, RunningSystem } from "./other-system.js";
import { ServerProcess } from "./server-process.js";

export const ETCD = "etcd (3 nodes)";
const HOST = "127.0.0.1";
const NODES = 3;
const CALL_MS = 10_000;

/** A `put` that returns the key's previous value, whose version serves as the number. */
export function putWithPrevious(key: string): GrpcCall {
  const message = new BinaryWriter();
  message.uint32((1 << 3) | 2).string(key);
  message.uint32((2 << 3) | 2).string("x");
  message.uint32((4 << 3) | 0).bool(true);
  return { path: "/etcdserverpb.KV/Put", frame: frameOf(message.finish()) };
}

/** Calls etcd's JSON gateway, which it serves on its client port. */
export async function callEtcd<Response>(url: string, path: string, body: object): Promise<Response> {
  const request = { method: "POST", body: JSON.stringify(body), signal: AbortSignal.timeout(CALL_MS) };
  const response = await fetch(`${url}${path}`, request);
  const text = await response.text();
  if (!response.ok) throw new Error(`${url}${path} responded with ${response.status}: ${text}`);
  return JSON.parse(text) as Response;
}

interface Status {
  readonly leader?: string;
  readonly raftTerm: string;
  readonly header: { readonly member_id: string };
}

export function etcdStatus(url: string): Promise<Status> {
  return callEtcd(url, "/v3/maintenance/status", {});
}

export interface EtcdMember {
  readonly name: string;
  readonly clientUrl: string;
  readonly peerUrl: string;
  readonly advertisedPeerUrl: string;
}

export function spawnEtcd(
  folder: string,
  { name, clientUrl, peerUrl, advertisedPeerUrl }: EtcdMember,
  members: readonly EtcdMember[],
  flags: readonly string[] = [],
): ServerProcess {
  const parameters = [
    ...["--name", name, "--data-dir", join(folder, name), "--logger", "zap", "--log-level", "error"],
    ...["--listen-client-urls", clientUrl, "--advertise-client-urls", clientUrl],
    ...["--listen-peer-urls", peerUrl, "--initial-advertise-peer-urls", advertisedPeerUrl],
    ...["--initial-cluster", members.map((member) => `${member.name}=${member.advertisedPeerUrl}`).join(",")],
    ...flags,
  ];
  // Folio's nodes also run in their own sessions, and Linux shares busy processors by session.
  return new ServerProcess("etcd", parameters, { detached: true });
}

class EtcdCluster implements RunningSystem {
  readonly goClient;
  readonly #servers: readonly ServerProcess[];
  readonly #leader: string;
  readonly #generator: LoadGenerator;

  constructor(servers: readonly ServerProcess[], urls: readonly string[], leader: string, generator: LoadGenerator) {
    this.goClient = { program: "etcd", addresses: urls } as const;
    this.#servers = servers;
    this.#leader = leader;
    this.#generator = generator;
  }

  get pids(): readonly number[] {
    return this.#servers.map(({ pid }) => pid);
  }

  get grpc() {
    return { host: HOST, port: Number(new URL(this.#leader).port), call: putWithPrevious("BENCH-STEADY") };
  }

  draw(counter: string, inFlight: number, seconds: number, generator = this.#generator): Promise<LoadOutcome> {
    const call = putWithPrevious(counter);
    return generator.run({ ...this.grpc, prefix: counter, inFlight, seconds, call });
  }

  async count(counter: string): Promise<number> {
    const key = Buffer.from(counter).toString("base64");
    const { kvs } = await callEtcd<{ kvs?: { version: string }[] }>(this.#leader, "/v3/kv/range", { key });
    return Number(kvs?.[0]?.version ?? 0);
  }

  async stop(): Promise<void> {
    await Promise.all(this.#servers.map((server) => server.stop("SIGKILL")));
  }
}

async function leaderAmong(urls: readonly string[]): Promise<string | undefined> {
  for (const url of urls) {
    const { leader, header } = await etcdStatus(url);
    if (leader === header.member_id) return url;
  }
  return undefined;
}

/** @param generator the generator that also loads Folio's gRPC */
export function etcd(generator: LoadGenerator): OtherSystem {
  return {
    name: ETCD,
    guarantee: "on the disks of two nodes of three; a call whose answer is lost takes a number that nobody has",
    isInstalled: () => isInstalled("etcd"),
    async start(folder) {
      const ports = await freePorts(NODES, HOST);
      const members = Array.from({ length: NODES }, (_, index) => {
        const { rest, peer } = ports(index + 1);
        const peerUrl = `http://${HOST}:${peer}`;
        return { name: `n${index + 1}`, clientUrl: `http://${HOST}:${rest}`, peerUrl, advertisedPeerUrl: peerUrl };
      });
      const servers = members.map((member) => spawnEtcd(folder, member, members));
      let leader: string | undefined;
      const urls = members.map(({ clientUrl }) => clientUrl);
      try {
        await servers[0]?.waitUntil(async () => {
          leader = await leaderAmong(urls);
          return leader !== undefined;
        });
      } catch (error) {
        await Promise.all(servers.map((server) => server.stop("SIGKILL")));
        throw error;
      }
      return new EtcdCluster(servers, urls, leader ?? "", generator);
    },
  };
}
