import { spawn } from "node:child_process";
import { renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { fileURLToPath } from "node:url";
import type { Test } from "tap";
import type { NodeControl } from "../../../bench/chaos/systems/preload.js";
import { nodeCommand } from "../../../src/tools/cli/launcher/node-process.js";
import { cliEntry } from "../../cluster/harness/folio-cluster.js";
import { agreedLeader, DEFAULT_CREATION, realCluster } from "../../cluster/harness/real-cluster.js";
import { until } from "../../cluster/harness/wait.js";
import { Random } from "../../simulation/engine/random.js";
import { yearsAgo } from "../../support/clock.js";
import { DatabaseProxy } from "../../support/database-proxy.js";
import { environmentOf, pgBouncer, postgresWithStandby } from "../../support/postgres.js";
import { temporaryFolder } from "../../support/temporary-folder.js";
import { compiledProgram } from "../page.js";
import { Books, FORMAT, RECIPE } from "./books.js";
import { dayIn, startTimer } from "./contract.js";
import { startDyingCopies } from "./dying-copies.js";

// Two processes sell, and three copies of `folio number-rows` number their invoices in two chronological series. New Year
// comes first to the series east of UTC, and then to the one west of it. A seed fixes the rollbacks, the deaths of
// processes and copies, and the order of the other faults. How they interleave is up to the machine.

const SERIES = [
  { prefix: "DE", timeZone: "Europe/Berlin", newYear: Date.parse(`${yearsAgo(1)}-01-01T00:00:00+01:00`) },
  { prefix: "US", timeZone: "America/New_York", newYear: Date.parse(`${yearsAgo(1)}-01-01T00:00:00-05:00`) },
] as const;
type Series = (typeof SERIES)[number];

const STEPS = [
  "before the commit",
  "after the commit",
  "after the read",
  "during the draw",
  "after the draw",
  "after the write",
] as const;
export type Step = (typeof STEPS)[number];

const PROCESSES = 2;
const APPLICATION = fileURLToPath(new URL("application.js", import.meta.url));
/** The chaos benchmark's preload lets a file set a process's clock. */
const WITH_CLOCK = `--import=${new URL("../../../bench/chaos/systems/preload.js", import.meta.url)}`;

/** The pg example's source, and the `folio` program. */
export interface Code {
  readonly recipe: string;
  readonly program: string;
}

/** @returns what is wrong at the end */
export async function playSeed(t: Test, seed: number, code: Code = { recipe: RECIPE, program: cliEntry }) {
  const random = new Random(seed, "afterwards");
  const setClock = shareClock(t);
  setClock(Date.parse(`${yearsAgo(2)}-12-31T21:00:00Z`));
  const database = await failingDatabase(t);
  const cluster = await realCluster(t, { env: DEFAULT_CREATION, command: () => [WITH_CLOCK, ...nodeCommand()] });
  const books = await Books.open(t, cluster, database.breaking.address);
  for (const { prefix, timeZone } of SERIES) {
    await books.folio.updateConfig(prefix, { ...FORMAT, timeZone, chronological: true });
  }
  const command = (env: Record<string, string>) => books.numberRows(env, [WITH_CLOCK, code.program]);
  // This copy is never killed, so it has to outlive every fault.
  const steady = startTimer(t, command(environmentOf(database.silent.address)));
  const bouncer = environmentOf(await pgBouncer(t, books.server));
  const copies = await startDyingCopies(t, books, new Random(seed, "copies"), [command(bouncer), command({})]);
  const program = await compiledProgram(t, code.recipe, books.addresses);
  const application = startApplication(program, new Random(seed, "processes"));
  const faults = [killLeader, stopAllNodes, database.failOver];
  const nextFault = () => faults.splice(random.integer(0, faults.length - 1), 1)[0]?.(books);
  try {
    await untilMore(books, "number", random.integer(5, 15));
    await nextFault();
    for (const { prefix, newYear } of SERIES) {
      await untilMore(books, "number", random.integer(5, 15));
      await nextFault();
      // This invoice draws before midnight, and is written after it.
      const overnight = await books.commitLocked(t, prefix);
      // The copies take the invoices in order, so they have passed it once a later one has its number.
      await books.untilNumbered(await books.commit(prefix));
      setClock(newYear - random.integer(100, 500));
      await until(async () => [...(await drawTimes(books, prefix)).values()].some((time) => time.getTime() >= newYear));
      await overnight.unlock();
      await books.untilNumbered(overnight.id);
    }
    await until(() => STEPS.every((step) => application.deaths.includes(step)));
    await copies.untilKilledAtEachStep();
  } finally {
    await Promise.all([application.stop(), copies.stop()]);
  }
  await books.commit(SERIES[0].prefix);
  await steady.achieve(until(async () => (await books.invoices()).every(({ number }) => number !== null)));
  t.comment(`seed ${seed}: ${(await books.invoices()).length} invoices, ${application.deaths.length} deaths`);
  return [...application.failures, ...copies.failures, ...(await judge(books, application.told))];
}

/** A server with a standby, behind two proxies. At the failover, one breaks its connections, and the other falls silent. */
async function failingDatabase(t: Test) {
  const servers = await postgresWithStandby(t);
  const [breaking, silent] = [
    await DatabaseProxy.start(t, servers.primary),
    await DatabaseProxy.start(t, servers.primary),
  ];
  const failOver = async () => {
    // No client hears of a commit after this, so the standby has every commit that one could act on.
    breaking.close();
    silent.silence();
    await servers.cutReplication();
    await servers.failOver();
    for (const proxy of [breaking, silent]) proxy.leadTo(servers.standby);
  };
  return { breaking, silent, failOver };
}

/** @returns a function that sets the clock of the nodes and of the application */
function shareClock(t: Test): (now: number) => void {
  const file = join(temporaryFolder(t), "control.json");
  process.env["CHAOS_CONTROL_FILE"] = file;
  return (now) => {
    const control: NodeControl = { proxies: {}, diskDelayMs: 0, clockOffsetMs: now - Date.now() };
    writeFileSync(`${file}.new`, JSON.stringify(control));
    renameSync(`${file}.new`, file);
  };
}

/** Waits until this many more rows have a value in the column. */
async function untilMore({ db }: Books, column: "id" | "number", more: number): Promise<void> {
  const count = async () => Number((await db.query(`SELECT count(${column}) FROM invoices`)).rows[0].count);
  const goal = (await count()) + more;
  await until(async () => (await count()) >= goal, { what: () => `${goal} invoices to have their ${column}` });
}

async function killLeader(books: Books): Promise<void> {
  const leader = await agreedLeader(books.cluster);
  await books.cluster.kill(leader);
  await untilMore(books, "number", 5);
  await books.cluster.restart(leader);
}

async function stopAllNodes(books: Books): Promise<void> {
  const { cluster } = books;
  await Promise.all(cluster.ids.map((id) => cluster.kill(id)));
  // Sales must go on without Folio.
  await untilMore(books, "id", PROCESSES + 1);
  await Promise.all(cluster.ids.map((id) => cluster.restart(id)));
}

/** Runs the processes, and replaces each one that dies. */
function startApplication(program: string, random: Random) {
  const deaths: Step[] = [];
  const failures: string[] = [];
  const told: string[] = [];
  const stopping = new AbortController();
  const { signal } = stopping;
  const prefixes = SERIES.map(({ prefix }) => prefix);
  let turn = random.integer(1, STEPS.length);

  const keepRunning = async () => {
    while (!signal.aborted) {
      const step = STEPS[turn++ % STEPS.length] as Step;
      const child = spawn(process.execPath, [
        WITH_CLOCK,
        APPLICATION,
        program,
        String(random.uint32()),
        step,
        ...prefixes,
      ]);
      const kill = () => child.kill("SIGKILL");
      signal.addEventListener("abort", kill);
      const closed = new Promise((resolve) => child.once("close", resolve));
      const [output, errors] = await Promise.all([text(child.stdout), text(child.stderr), closed]);
      signal.removeEventListener("abort", kill);
      told.push(...output.split("\n").slice(0, -1));
      if (child.signalCode !== "SIGKILL") failures.push(`the application failed: ${errors.slice(-1000)}`);
      else if (!signal.aborted) deaths.push(step);
    }
  };
  const running = Array.from({ length: PROCESSES }, keepRunning);
  const stop = () => {
    stopping.abort();
    return Promise.all(running);
  };
  return { deaths, failures, told, stop };
}

/** When Folio drew each number. Nothing is confirmed, so all of them are listed. */
async function drawTimes({ folio }: Books, prefix: string): Promise<ReadonlyMap<string | null, Date>> {
  const times = new Map<string, Date>();
  let after: string | undefined;
  do {
    const page = await folio.unconfirmed(prefix, { drawnBefore: new Date().toISOString(), ...(after && { after }) });
    for (const { firstFullNumber, generatedAt } of page.numbers) times.set(firstFullNumber, new Date(generatedAt));
    after = page.next;
  } while (after);
  return times;
}

async function judge(books: Books, told: readonly string[]): Promise<readonly string[]> {
  const saved = new Set((await books.invoices()).flatMap(({ id, number }) => [id, `${id} ${number}`]));
  const faults = told.filter((line) => !saved.has(line)).map((line) => `no row has ${line}`);
  for (const series of SERIES) faults.push(...(await judgeSeries(books, series)));
  return faults;
}

async function judgeSeries(books: Books, { prefix, timeZone }: Series): Promise<readonly string[]> {
  const faults: string[] = [];
  const invoices = (await books.invoices()).filter((invoice) => invoice.prefix === prefix);
  for (const year of [yearsAgo(2), yearsAgo(1)]) {
    const ofYear = invoices.filter(({ number }) => number?.startsWith(`${prefix}${year}-`));
    if (ofYear.length === 0) faults.push(`${prefix} has no invoice in ${year}`);
    const afterGap = ofYear.find(({ number }, place) => Number(number?.split("-")[1]) !== place + 1);
    if (afterGap !== undefined) faults.push(`there is a gap before ${afterGap.number}`);
  }
  const times = await drawTimes(books, prefix);
  for (const [place, { number, dated }] of invoices.entries()) {
    const isRight =
      dated === dayIn(timeZone, times.get(number) ?? "") && number?.startsWith(prefix + dated.slice(0, 4));
    if (!isRight) faults.push(`${number} has the wrong date, ${dated}`);
    if ((dated ?? "") < (invoices[place - 1]?.dated ?? "")) faults.push(`${number} is out of date order`);
  }
  const { code, stdout, stderr } = await books.reconcile(prefix);
  if (code !== 0) faults.push(`reconcile disagrees: ${stdout}${stderr}`);
  return faults;
}
