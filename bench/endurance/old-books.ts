import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { DAY_MS } from "../../src/lib/time.js";
import { pidsOf } from "../lib/measured-cluster.js";
import { processorSeconds } from "../lib/processor-time.js";
import { type Book, buildBook } from "./book-builder.js";
import { bookReadings, type Reading } from "./book-readings.js";
import { untilIdle } from "./footprint.js";
import { median } from "./pauses.js";
import type { Findings, Scenario, ScenarioContext, Table } from "./scenario.js";

const GROWTH = 10;
const COST_RATIO_MAX = 1.5;
/** The kernel counts CPU time too coarsely to compare anything shorter. */
const MEASURABLE_SECONDS = 0.1;
const HEARTBEAT_MS = 50;

interface Measured extends Reading {
  readonly seconds: number;
  readonly stallMs: number;
  readonly failure: string | undefined;
}

/** The small books, and what is ten times as large in the others. They end with the previous month. */
function shapes(numbersPerDay: number): readonly { title: string; book: Book; grows: "days" | "numbersPerDay" }[] {
  const now = new Date();
  const lastDay = Date.UTC(now.getUTCFullYear(), now.getUTCMonth(), 0) / DAY_MS;
  const tills = Math.ceil(numbersPerDay / 2);
  const busyMonth = { lastDay, days: 30, numbersPerDay: Math.ceil((numbersPerDay * 100) / 30) };
  return [
    { title: "a large month", book: busyMonth, grows: "numbersPerDay" },
    { title: "a long history", book: { lastDay, days: 183, numbersPerDay }, grows: "days" },
    { title: "tills", book: { lastDay, days: 110, numbersPerDay, tills }, grows: "days" },
  ];
}

/** @param rounds how often each question about a period is asked. Its cost is the median. */
export async function measureBook(book: Book, context: ScenarioContext, rounds: number): Promise<readonly Measured[]> {
  context.say(`${book.days} days with ${book.numbersPerDay} numbers each`);
  const folder = join(context.folder, `${book.days}-${book.numbersPerDay}`);
  const ports = await context.ports(1);
  const numbers = await buildBook(book, join(folder, "node-1"), `127.0.0.1:${ports(1).peer}`);
  const stalls = join(folder, "stalls");
  const env = { NODE_OPTIONS: `--import=${new URL("thread-probe.js", import.meta.url)}`, THREAD_PROBE_FILE: stalls };
  const cluster = await context.cluster({ nodes: 1, dataDir: folder, ports, env });
  const reader = { program: fileURLToPath(import.meta.resolve("#folio")), origin: cluster.rest(1), folder };
  await untilIdle(cluster);
  const measured: Measured[] = [];
  for (const reading of await bookReadings(reader, book.lastDay, numbers)) {
    await writeFile(stalls, "");
    const costs: number[] = [];
    let failure: string | undefined;
    for (let round = 0; round < (reading.isOfPeriod ? rounds : 1); round++) {
      const before = processorSeconds(pidsOf(cluster));
      failure ??= await reading.run().then(() => undefined, String);
      costs.push(processorSeconds(pidsOf(cluster)) - before);
    }
    const stallMs = Math.max(...(await readFile(stalls, "utf8")).split("\n").map(Number));
    measured.push({ ...reading, seconds: median(costs), stallMs, failure });
  }
  await cluster.stop();
  return measured;
}

export const oldBooks: Scenario = {
  name: "old-books",
  about: "the reading commands and the console's pages on untidy books of three shapes, at one size and ten times that",
  defaults: { count: 100, rounds: 5 },
  tls: "never",
  async run(context): Promise<Findings> {
    const [faults, misses]: [string[], string[]] = [[], []];
    const tables: Table[] = [];
    for (const { title, book, grows } of shapes(context.parameters.count)) {
      // Only a longer history has a limit for its ratios, which single runs are too noisy to check.
      const rounds = grows === "days" ? context.parameters.rounds : 1;
      const small = await measureBook(book, context, rounds);
      const large = await measureBook({ ...book, [grows]: book[grows] * GROWTH }, context, rounds);
      for (const { name, failure } of [...small, ...large]) {
        if (failure !== undefined) faults.push(`${title}: ${name} failed: ${failure}`);
      }
      const rows = large.map(({ name, isOfPeriod, seconds, stallMs }, index) => {
        const before = small[index]?.seconds ?? 0;
        const ratio = seconds / Math.max(before, MEASURABLE_SECONDS);
        if (isOfPeriod && grows === "days" && ratio > COST_RATIO_MAX)
          misses.push(`${title}: ${name} costs ${ratio.toFixed(1)} times as much with ten times the history`);
        // A route compiles its schemas on its first call, which stalls a node with small books just as long.
        if (stallMs > Math.max(HEARTBEAT_MS, COST_RATIO_MAX * (small[index]?.stallMs ?? 0)))
          misses.push(`${title}: ${name} held the node's thread for ${stallMs} ms`);
        return [name, before.toFixed(2), seconds.toFixed(2), stallMs || ""];
      });
      tables.push({
        title,
        head: ["reading", "node's CPU seconds", "at ten times the size", "longest stall, ms"],
        rows,
      });
    }
    return { tables, faults, misses };
  },
};
