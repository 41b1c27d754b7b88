import { join } from "node:path";
import { BinaryWriter, WireType } from "@bufbuild/protobuf/wire";
import { freePorts } from "../../cluster/free-ports.js";
import { DOCUMENT_PLACEHOLDER, frameOf } from "../drivers/grpc-frame.js";
import type { GrpcCall, Guard, LoadOutcome, LoadStyle } from "../drivers/load.js";
import { isInstalled } from "../lib/child.js";
import type { OtherSystem, RunningSystem } from "./other-system.js";
import { ServerProcess } from "./server-process.js";

export const ETCD = "etcd (3 nodes)";
const HOST = "127.0.0.1";
const NODES = 3;
const CALL_MS = 10_000;

/** A protobuf field by its number. The numbers here are those of etcd's rpc.proto and kv.proto. */
export type Field = readonly [number, string | number | readonly Field[]];

export function encode(fields: readonly Field[]): Uint8Array {
  const writer = new BinaryWriter();
  for (const [number, value] of fields) {
    if (typeof value === "number") writer.tag(number, WireType.Varint).int64(value);
    else
      writer
        .tag(number, WireType.LengthDelimited)
        .bytes(typeof value === "string" ? Buffer.from(value) : encode(value));
  }
  return writer.finish();
}

const TXN = { compare: 1, success: 2, failure: 3 } as const;
const COMPARE = { key: 3, version: 4 } as const;
const OPERATION = { range: 1, put: 2 } as const;
const PUT_PREV_KV = 4;
export const KEY = 1;
export const RANGE_REVISION = 4;

/** A `put` that returns the key's previous value, whose version serves as the number. */
function increment(counter: string): Field[] {
  return [
    [KEY, counter],
    [PUT_PREV_KV, 1],
  ];
}

/** The same work as a draw: increments the counter and records the document, unless the document is already there. */
export function drawTransaction(counter: string, document: string): Field[] {
  const key = `${counter}/${document}`;
  const documentKey: Field = [KEY, key];
  const isNew: Field[] = [
    [COMPARE.key, key],
    [COMPARE.version, 0],
  ];
  return [
    [TXN.compare, isNew],
    [TXN.success, [[OPERATION.put, increment(counter)]]],
    [TXN.success, [[OPERATION.put, [documentKey]]]],
    [TXN.failure, [[OPERATION.range, [documentKey]]]],
  ];
}

export function drawCall(counter: string, guard: Guard): GrpcCall {
  return guard === "document"
    ? { path: "/etcdserverpb.KV/Txn", frame: frameOf(encode(drawTransaction(counter, DOCUMENT_PLACEHOLDER))) }
    : { path: "/etcdserverpb.KV/Put", frame: frameOf(encode(increment(counter))) };
}

/** A read of one key, which is linearizable by default. */
export function getCall(key: string): GrpcCall {
  return { path: "/etcdserverpb.KV/Range", frame: frameOf(encode([[KEY, key]])) };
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
  // biome-ignore format: several to a line
  const parameters = [
    "--name", name, "--data-dir", join(folder, name), "--logger", "zap", "--log-level", "error",
    "--listen-client-urls", clientUrl, "--advertise-client-urls", clientUrl,
    "--listen-peer-urls", peerUrl, "--initial-advertise-peer-urls", advertisedPeerUrl,
    "--initial-cluster", members.map((member) => `${member.name}=${member.advertisedPeerUrl}`).join(","),
    ...flags,
  ];
  // Linux's scheduler shares the CPU equally between sessions. `detached` gives etcd its own, like each Folio node.
  return new ServerProcess("etcd", parameters, { detached: true });
}

export class EtcdCluster implements RunningSystem {
  readonly goClient;
  readonly #servers: readonly ServerProcess[];
  readonly #leader: string;
  readonly #style: LoadStyle;

  constructor(servers: readonly ServerProcess[], urls: readonly string[], leader: string, style: LoadStyle) {
    this.goClient = { program: "etcd", addresses: urls } as const;
    this.#servers = servers;
    this.#leader = leader;
    this.#style = style;
  }

  get pids(): readonly number[] {
    return this.#servers.map(({ pid }) => pid);
  }

  /** A follower's client URL. */
  get follower(): string {
    return this.goClient.addresses.find((url) => url !== this.#leader) ?? this.#leader;
  }

  get grpc() {
    return { host: HOST, port: Number(new URL(this.#leader).port), call: drawCall };
  }

  draw(counter: string, inFlight: number, seconds: number, { generator, guard } = this.#style): Promise<LoadOutcome> {
    return generator.run({ ...this.grpc, prefix: counter, inFlight, seconds, call: drawCall(counter, guard) });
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

export const PUT_GUARANTEE = "on the disks of two of three nodes, without a document; a lost response loses its number";
const TRANSACTION_GUARANTEE = "on the disks of two of three nodes, with its document; a retry finds the same number";

/** @param style the load generator and kind of draw; the same as for Folio's gRPC, so that the two are comparable */
export function etcd(style: LoadStyle): OtherSystem<EtcdCluster> {
  return {
    name: ETCD,
    guarantee: style.guard === "document" ? TRANSACTION_GUARANTEE : PUT_GUARANTEE,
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
      return new EtcdCluster(servers, urls, leader ?? "", style);
    },
  };
}
