import { randomUUID } from "node:crypto";
import { mkdirSync, readdirSync, statSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { FolioClient, FolioTransactions } from "../../src/client/index.js";
import { DAY_MS } from "../../src/lib/time.js";
import type { LocalCluster } from "../../src/tools/cli/launcher/launcher.js";
import type { NodePorts } from "../../src/tools/cli/launcher/ports.js";
import { processorSeconds } from "../lib/processor-time.js";
import { restoreFrom } from "./backup-commands.js";
import { BOOK, buildNode } from "./book-builder.js";
import { compareDraws } from "./draws-at-size.js";
import { measureFootprint, untilIdle } from "./footprint.js";
import { statusOf, until } from "./rest-calls.js";
import type { Findings, Scenario, ScenarioContext } from "./scenario.js";
import { CLIENT_ID, writeYear } from "./year-of-lists.js";

const STEP_SECONDS_MAX = 3600;
const PROGRESS_EVERY = 500_000;
const POLL_MS = 250;

export const largeBooks: Scenario = {
  name: "large-books",
  about:
    "disk, restart, the nightly job, draws, archive, joining and restore of a node with a year of confirmed numbers",
  defaults: { draws: 10_000_000, seconds: 60 },
  tls: "never",
  async run(context): Promise<Findings> {
    const { draws } = context.parameters;
    const [dataDir, ports] = [join(context.folder, "books"), await context.ports(2)];
    const yesterday = Math.floor(Date.now() / DAY_MS) - 1;
    await buildNode(join(dataDir, "node-1"), `127.0.0.1:${ports(1).peer}`, function* (applyEntry) {
      for (const written of writeYear(draws, yesterday, applyEntry)) {
        if (written % PROGRESS_EVERY === 0) context.say(`${written} of ${draws} numbers written`);
        yield;
      }
    });
    return measureLargeBooks(context, dataDir, ports);
  },
};

/** The figures and faults of a run. Each figure is also printed at once, because the run is long. */
class Results {
  readonly times: string[][] = [];
  readonly sizes: string[][] = [];
  readonly faults: string[] = [];

  constructor(readonly context: ScenarioContext) {}

  /** The CPU time is that of all nodes and commands, and of this process, which waits for them. */
  async time<Result>(name: string, step: () => Promise<Result>): Promise<Result> {
    const before = { ms: performance.now(), processorSeconds: processorSeconds([process.pid]) };
    const result = await step();
    const seconds = ((performance.now() - before.ms) / 1000).toFixed(1);
    const spent = (processorSeconds([process.pid]) - before.processorSeconds).toFixed(1);
    this.times.push([name, seconds, spent]);
    this.context.say(`${name}: ${seconds} s, and ${spent} s of CPU time`);
    return result;
  }

  size(name: string, bytes: number): void {
    const megabytes = (bytes / 1e6).toFixed(0);
    this.sizes.push([name, megabytes]);
    this.context.say(`${name}: ${megabytes} MB`);
  }

  async checkCount(name: string, cluster: LocalCluster, id: number, expected: number): Promise<void> {
    const { total_generated: found } = await statusOf(cluster, id, BOOK);
    if (found !== expected) this.faults.push(`${name} has ${found} of ${expected} numbers`);
  }
}

/** @param dataDir holds node 1 with the books */
export async function measureLargeBooks(
  context: ScenarioContext,
  dataDir: string,
  ports: (id: number) => NodePorts,
): Promise<Findings> {
  const results = new Results(context);
  const env: NodeJS.ProcessEnv = { FRONT_PROCESSES: "0" };
  const shape = { nodes: 1, ports, env, readyMs: STEP_SECONDS_MAX * 1000 };
  const cluster = await context.cluster({ ...shape, dataDir });
  await cluster.kill(1);
  await results.time("a restart after a kill, until the node serves", () => cluster.restart(1));
  await results.time("its background work after that", () => untilIdle(cluster, STEP_SECONDS_MAX));
  const { stateBytes, ownBytes } = await measureFootprint(cluster, 1, dataDir);
  results.size("the state on disk", stateBytes);
  results.size("the node's memory, without mapped files", ownBytes);
  const settled = await measureNightlyJob(cluster, results);
  const draws = await compareDraws(context, cluster);
  results.size("its memory after the draws", (await measureFootprint(cluster, 1, dataDir)).ownBytes);
  const total = context.parameters.draws + settled + draws.drawn;

  await cluster.stop();
  const archive = join(context.folder, "archive");
  mkdirSync(archive);
  env["BACKUP_TO"] = archive;
  await cluster.start();
  results.size("a full backup", await results.time("a full backup to the archive", () => waitForFullBackup(archive)));

  const joined = await results.time("a node joins, until it votes", () => cluster.addNode());
  await results.checkCount("the node that joined", cluster, joined, total);
  await cluster.stop();

  const restored = join(context.folder, "restored");
  const place = { dataDir: join(restored, "node-1"), peerPort: ports(1).peer, safetyDistance: 1000 };
  await results.time("a restore from the archive", () => restoreFrom(archive, place));
  await results.checkCount(
    "the restored node",
    await context.cluster({ ...shape, env: {}, dataDir: restored }),
    1,
    total,
  );
  return {
    tables: [
      { title: `${total} numbers`, head: ["size of", "MB"], rows: results.sizes },
      { title: "each measured once", head: ["step", "seconds", "CPU seconds"], rows: results.times },
      ...draws.tables,
    ],
    faults: [...results.faults, ...draws.faults],
    misses: draws.misses,
  };
}

/** Each run of the job must find one number that a crash left. @returns how many numbers that took */
async function measureNightlyJob(cluster: LocalCluster, results: Results): Promise<number> {
  const client = new FolioClient({ addresses: [cluster.grpc(1)] });
  const transactions = new FolioTransactions(client, { clientId: CLIENT_ID });
  const inDays = (days: number) => new Date(Date.now() + days * DAY_MS).toISOString();
  const jobs = Object.entries({ "the nightly job": {}, "the same for the last week": { drawnSince: inDays(-7) } });
  try {
    for (const [name, options] of jobs) {
      await client.next(BOOK, { documentRef: randomUUID(), clientId: CLIENT_ID });
      const { confirmed } = await results.time(name, () =>
        transactions.settle(BOOK, async () => "saved" as const, { ...options, drawnBefore: inDays(1) }),
      );
      if (confirmed.length !== 1) results.faults.push(`${name} confirmed ${confirmed.length} numbers instead of one`);
    }
    return jobs.length;
  } finally {
    client.close();
  }
}

/** @returns the backup's size in bytes */
async function waitForFullBackup(archive: string): Promise<number> {
  let file: string | undefined;
  const isWritten = async () => {
    await pause(POLL_MS);
    file = readdirSync(archive, { recursive: true, encoding: "utf8" }).find((name) => name.endsWith(".backup"));
    return file !== undefined;
  };
  await until("the archive has a full backup", isWritten, STEP_SECONDS_MAX);
  return statSync(join(archive, file ?? "")).size;
}
