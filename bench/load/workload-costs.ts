import { resolve } from "node:path";
import { pathToFileURL } from "node:url";
import { build } from "esbuild";
import { FolioClient } from "../../src/client/folio-client.js";
import type { LocalCluster } from "../../src/tools/cli/launcher/launcher.js";
import { tooManyFailed } from "../drivers/load.js";
import { median } from "../endurance/pauses.js";
import { pidsOf } from "../lib/measured-cluster.js";
import { processorSeconds } from "../lib/processor-time.js";
import { callEtcd, type EtcdCluster, getCall } from "../systems/etcd.js";
import type { BenchOptions, WorkloadName } from "./options.js";
import type { Prepared } from "./workload.js";
import { reading, WORKLOADS } from "./workloads.js";

/** One system's medians under one workload. */
export interface WorkloadCost {
  readonly workload: string;
  readonly system: string;
  readonly perSecond: number;
  /** The CPU time of all its nodes per operation; NaN if unknown. */
  readonly processorUs: number;
  /** This build's CPU time as a share of the system's, in the same round. */
  readonly ratio: number;
  /** This build's rate as a multiple of the system's, in the same round. */
  readonly rateRatio: number;
  /** The failure's description, or "" after a success. */
  readonly disagreement: string;
  /** For invoices that are numbered after their commit: how long after. */
  readonly waitForNumberMs?: { readonly p50: number; readonly p99: number } | undefined;
}

export interface WorkloadSystem {
  readonly name: string;
  readonly pids: readonly number[];
  /** Returns undefined if the system has no such work. */
  prepare(workload: WorkloadName): Promise<Prepared | undefined>;
  stop(): Promise<void>;
}

/** Loads another checkout's client from its source, because the builds in dist/earlier only have the program. */
async function clientOf(checkout: string): Promise<typeof FolioClient> {
  const outfile = resolve(checkout, "dist/bench-client.mjs");
  const entryPoints = [resolve(checkout, "src/client/folio-client.ts")];
  await build({ entryPoints, outfile, bundle: true, packages: "external", platform: "node", format: "esm" });
  return (await import(pathToFileURL(outfile).href)).FolioClient;
}

/** @param checkout another build. Its own client calls it, because the client chooses the nodes */
export async function folioSystem(cluster: LocalCluster, apiKey: string, checkout?: string): Promise<WorkloadSystem> {
  const Client = checkout === undefined ? FolioClient : await clientOf(checkout);
  let client: FolioClient | undefined;
  return {
    name: checkout === undefined ? "Folio" : "baseline",
    pids: pidsOf(cluster),
    async prepare(workload) {
      // A new client, because one that has drawn knows the leader.
      client?.close();
      client = new Client({ addresses: cluster.ids.map((id) => cluster.grpc(id)), apiKey });
      return WORKLOADS[workload]({ cluster, client, prefix: workload.toUpperCase() });
    },
    async stop() {
      client?.close();
      await cluster.stop();
    },
  };
}

export function etcdSystem(cluster: EtcdCluster): WorkloadSystem {
  return {
    name: "etcd, linearizable get",
    pids: cluster.pids,
    async prepare(workload) {
      if (workload !== "status") return undefined;
      await callEtcd(cluster.follower, "/v3/kv/put", { key: btoa(workload), value: btoa("1") });
      return reading(new URL(cluster.follower).host, getCall(workload));
    },
    stop: () => cluster.stop(),
  };
}

/** The runs of one workload on one system. */
export class Runs {
  readonly rates: number[] = [];
  readonly costsUs: number[] = [];
  readonly total = { acknowledged: 0, failed: 0 };

  constructor(
    readonly system: Pick<WorkloadSystem, "name" | "pids">,
    readonly load: Prepared,
  ) {}

  async run(seconds: number) {
    const counts = await this.load.run(seconds);
    this.total.acknowledged += counts.acknowledged;
    this.total.failed += counts.failed;
    return counts;
  }

  async measure(seconds: number): Promise<void> {
    const before = processorSeconds(this.system.pids);
    const counts = await this.run(seconds);
    const spent = counts.processorSeconds ?? processorSeconds(this.system.pids) - before;
    this.costsUs.push((spent / counts.acknowledged) * 1e6);
    this.rates.push(counts.acknowledged / counts.seconds);
  }

  /** @param own this build's runs of the same work */
  async cost(workload: string, own: Runs | undefined): Promise<WorkloadCost> {
    const { system, load, rates, costsUs, total } = this;
    return {
      workload,
      system: system.name,
      perSecond: median(rates),
      processorUs: median(costsUs),
      ratio: median(costsUs.map((costUs, round) => (own?.costsUs[round] ?? Number.NaN) / costUs)),
      rateRatio: median(rates.map((rate, round) => (own?.rates[round] ?? Number.NaN) / rate)),
      disagreement: tooManyFailed(total) || ((await load.check?.(total.acknowledged)) ?? ""),
    };
  }
}

/** The systems take turns, because the machine's own speed changes within minutes. @param systems this build first */
export async function measureWorkload(
  workload: WorkloadName,
  systems: readonly WorkloadSystem[],
  { runs, seconds, warmUpSeconds }: Pick<BenchOptions, "runs" | "seconds" | "warmUpSeconds">,
): Promise<WorkloadCost[]> {
  const all: Runs[] = [];
  for (const system of systems) {
    const load = await system.prepare(workload);
    if (load !== undefined) all.push(new Runs(system, load));
    if (load?.rival !== undefined) all.push(new Runs({ name: load.rival.name, pids: system.pids }, load.rival));
  }
  for (const one of all) await one.run(warmUpSeconds);
  for (let round = 0; round < runs; round++) for (const one of all) await one.measure(seconds);
  return Promise.all(all.map((one) => one.cost(workload, all[0])));
}
