import { join } from "node:path";
import { BinaryWriter } from "@bufbuild/protobuf/wire";
import { freePorts } from "../../cluster/free-ports.js";
import { isInstalled } from "../child.js";
import { frameOf } from "../grpc-frame.js";
import type { GrpcCall, LoadGenerator, LoadOutcome } from "../load.js";
import type { OtherSystem, RunningSystem } from "./other-system.js";
import { ServerProcess } from "./server-process.js";

const HOST = "127.0.0.1";
const NODES = 3;

/** `put` of a key that asks for what stood there before: its version is the number. */
export function putWithPrevious(key: string): GrpcCall {
  const message = new BinaryWriter();
  message.uint32((1 << 3) | 2).string(key);
  message.uint32((2 << 3) | 2).string("x");
  message.uint32((4 << 3) | 0).bool(true);
  return { path: "/etcdserverpb.KV/Put", frame: frameOf(message.finish()) };
}

/** Its API as JSON, which it serves on the same port. */
async function ask<Answer>(url: string, path: string, question: object): Promise<Answer> {
  const response = await fetch(`${url}${path}`, { method: "POST", body: JSON.stringify(question) });
  if (!response.ok) throw new Error(`${url}${path} answered ${response.status}`);
  return (await response.json()) as Answer;
}

interface Status {
  readonly leader?: string;
  readonly header: { readonly member_id: string };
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

  draw(counter: string, inFlight: number, seconds: number): Promise<LoadOutcome> {
    const call = putWithPrevious(counter);
    return this.#generator.run({ ...this.grpc, prefix: counter, inFlight, seconds, call });
  }

  async count(counter: string): Promise<number> {
    const key = Buffer.from(counter).toString("base64");
    const { kvs } = await ask<{ kvs?: { version: string }[] }>(this.#leader, "/v3/kv/range", { key });
    return Number(kvs?.[0]?.version ?? 0);
  }

  async stop(): Promise<void> {
    await Promise.all(this.#servers.map((server) => server.stop("SIGKILL")));
  }
}

async function leaderAmong(urls: readonly string[]): Promise<string | undefined> {
  for (const url of urls) {
    const { leader, header } = await ask<Status>(url, "/v3/maintenance/status", {});
    if (leader === header.member_id) return url;
  }
  return undefined;
}

/** @param generator the one that loads Folio's gRPC, too */
export function etcd(generator: LoadGenerator): OtherSystem {
  return {
    name: "etcd (3 nodes)",
    guarantee: "on the disks of two nodes of three; a call whose answer is lost takes a number that nobody has",
    isInstalled: () => isInstalled("etcd"),
    async start(folder) {
      const ports = await freePorts(NODES, HOST);
      const members = Array.from({ length: NODES }, (_, index) => {
        const { rest, peer } = ports(index + 1);
        return { name: `n${index + 1}`, client: `http://${HOST}:${rest}`, peer: `http://${HOST}:${peer}` };
      });
      const everybody = members.map(({ name, peer }) => `${name}=${peer}`).join(",");
      const servers = members.map(
        ({ name, client, peer }) =>
          new ServerProcess("etcd", [
            ...["--name", name, "--data-dir", join(folder, name), "--logger", "zap", "--log-level", "error"],
            ...["--listen-client-urls", client, "--advertise-client-urls", client],
            ...["--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer],
            ...["--initial-cluster", everybody, "--initial-cluster-state", "new"],
          ]),
      );
      let leader: string | undefined;
      const urls = members.map(({ client }) => client);
      try {
        await servers[0]?.comesToAnswer(async () => {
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
