import { randomUUID } from "node:crypto";
import type pg from "pg";
import type { Test } from "tap";
import type { FolioClient } from "../../../src/client/folio-client.js";
import { ADMIN_KEY, agreedLeader, inProcessCluster, realCluster } from "../../cluster/harness/real-cluster.js";
import { until } from "../../cluster/harness/wait.js";
import { Random } from "../../simulation/engine/random.js";
import { openClient } from "../../support/client.js";
import { yearsAgo } from "../../support/clock.js";
import { postgres } from "../../support/postgres.js";
import { openPool, Process, type Setting, TABLE } from "./application.js";
import { ANY_TIME } from "./desk.js";

// Two applications, each with its own database, draw from one series that reuses released numbers. A seed fixes each
// request and its faults. How the requests interleave is up to the machine.

const APPLICATIONS = ["billing", "shop"];
const WORKERS = 3;

/** What all runs of a test share. */
export interface Stage {
  readonly folio: FolioClient;
  readonly pools: readonly pg.Pool[];
  /** Ends the leader, and starts it again. */
  replaceLeader(): Promise<void>;
}

/** @param kills whether the nodes are processes that get SIGKILL. Otherwise they run in this one, and are stopped */
export async function startStage(t: Test, kills: boolean): Promise<Stage> {
  const [cluster, server] = await Promise.all([(kills ? realCluster : inProcessCluster)(t), postgres(t)]);
  const first = openPool(server, server.database);
  for (const name of APPLICATIONS) await first.query(`CREATE DATABASE ${name}`);
  await first.end();
  const pools = APPLICATIONS.map((name) => openPool(server, name));
  t.teardown(() => Promise.all(pools.map((pool) => pool.end())));
  const folio = openClient(t, { addresses: cluster.ids.map((id) => cluster.grpc(id)), apiKey: ADMIN_KEY });
  const replaceLeader = async () => {
    const leader = await agreedLeader(cluster);
    await cluster.kill(leader, kills ? "SIGKILL" : "SIGTERM");
    await cluster.restart(leader);
  };
  return { folio, pools, replaceLeader };
}

export interface Plan {
  readonly seed: number;
  /** How many requests each worker handles. */
  readonly requests: number;
  /** With deaths, failed commits, dropped drafts and settling jobs. Otherwise each request is repeated until it's done. */
  readonly isRough: boolean;
  readonly losesLeader?: boolean;
}

/** @returns what is wrong at the end, and how often each fault happened */
export async function playSeed(stage: Stage, plan: Plan) {
  const { folio, pools } = stage;
  const prefix = `S${randomUUID().slice(0, 8)}`;
  await folio.updateConfig(prefix, { template: "{PREFIX}-{SEQ:1}", gapPolicy: "reuse", documentRequired: true });
  const events = new Map<string, number>();
  const note = (event: string) => void events.set(event, (events.get(event) ?? 0) + 1);
  const settings = pools.map((pool, place): Setting => {
    const clientId = APPLICATIONS[place] ?? "";
    return { folio, prefix, date: `${yearsAgo(1)}-05-04`, clientId, pool, isRough: plan.isRough, note };
  });
  for (const pool of pools) await pool.query(`DROP TABLE IF EXISTS invoices; ${TABLE}`);

  let replacing: Promise<void> | undefined;
  const work = async (setting: Setting, worker: number) => {
    for (let request = 0; request < plan.requests; request++) {
      if (plan.losesLeader && request >= plan.requests / 3) replacing ??= stage.replaceLeader();
      await handleRequest(setting, new Random(plan.seed, `${setting.clientId} ${worker} ${request}`));
    }
  };
  await Promise.all(
    settings.flatMap((setting) => Array.from({ length: WORKERS }, (_, worker) => work(setting, worker))),
  );
  await replacing;
  if (plan.isRough) for (const setting of settings) await settleFinally(setting);
  return { faults: await judge(stage, prefix, plan), events };
}

async function handleRequest(setting: Setting, random: Random): Promise<void> {
  const { pool, isRough } = setting;
  const start = () => new Process(setting, new Random(random.integer(0, 2 ** 30), "process"));
  const repeat = async (attempt: () => Promise<string>) => {
    while ((await attempt()) !== "done" && (!isRough || random.chance(0.5)));
  };
  if (isRough && random.chance(0.15)) await start().settle();
  if (random.chance(0.5)) {
    const count = random.integer(1, 2);
    return repeat(() => start().create(count));
  }
  const id = randomUUID();
  await pool.query("INSERT INTO invoices (id) VALUES ($1)", [id]);
  // A double click makes two attempts hold one number.
  const clicks = random.integer(1, 2);
  await Promise.all(Array.from({ length: clicks }, () => repeat(() => start().post(id))));
  if (isRough && random.chance(0.5)) {
    await pool.query("UPDATE invoices SET dropped = true WHERE id = $1 AND number IS NULL", [id]);
  }
}

/** PostgreSQL takes a moment to end a dead process's transaction, and until then its numbers are pending. */
function settleFinally(setting: Setting): Promise<void> {
  const isSettled = async () => {
    const settled = await new Process({ ...setting, isRough: false }, new Random(0, "job")).settle();
    if (settled === "died" || settled.problems.some(({ kind }) => kind === "unsettled")) return false;
    return settled.pending.every(({ documentRef }) => documentRef !== undefined);
  };
  return until(isSettled, { what: () => `the numbers of ${setting.clientId} to be settled` });
}

async function judge({ folio, pools }: Stage, prefix: string, { isRough }: Plan): Promise<string[]> {
  type Row = { id: string; number: string | null; dropped: boolean };
  const rows = (await Promise.all(pools.map((pool) => pool.query<Row>("TABLE invoices")))).flatMap((all) => all.rows);
  const liveDrafts = rows.filter(({ number, dropped }) => number === null && !dropped).map(({ id }) => id);
  const { gaps, next: moreGaps } = await folio.gaps(prefix, { limit: 1000 });
  const { numbers: unconfirmed, next: more } = await folio.unconfirmed(prefix, { ...ANY_TIME, limit: 1000 });
  if ((moreGaps ?? more) !== undefined) throw new Error("the run is too long for one page");
  const { currentCounter } = await folio.status(prefix);

  const faults: string[] = [];
  for (let counter = 1; counter <= currentCounter; counter++) {
    const holders = rows.filter(({ number }) => number === `${prefix}-${counter}`).length;
    const gap = gaps.find(({ firstCounter, lastCounter }) => firstCounter <= counter && counter <= lastCounter);
    const open = unconfirmed.find(({ firstCounter }) => firstCounter === counter);
    const state = gap?.state ?? (open === undefined ? "confirmed" : "unconfirmed");
    if (holders > 1) faults.push(`number ${counter} is in ${holders} rows`);
    if (holders > 0 && state !== "confirmed") faults.push(`number ${counter} is saved, but ${state}`);
    if (holders > 0) continue;
    const isExplained = gap !== undefined || liveDrafts.includes(open?.documentRef ?? "");
    if (!isExplained) faults.push(`number ${counter} is ${state}, but in no row`);
    else if (!isRough) faults.push(`number ${counter} is a gap, although the work was repeated`);
  }
  if (rows.every(({ number }) => number === null)) faults.push("no number was saved");
  return faults;
}
