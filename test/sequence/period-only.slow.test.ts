import t from "tap";
import { seeded } from "../../bench/lib/random.js";
import { csvLine } from "../../src/lib/csv-writer.js";
import { readFormats } from "../../src/tools/api-calls/format-history.js";
import { readListFiles } from "../../src/tools/lists/read-files.js";
import { compareList } from "../../src/tools/lists/reconciling/compare.js";
import { UNCOUNTED } from "../../src/tools/lists/reconciling/coverage.js";
import { ListError } from "../../src/tools/lists/spreadsheet/errors.js";
import type { LifeRun } from "./model/life.js";
import { RestDriver } from "./model/rest.js";
import { playLives } from "./model/run.js";

// Compares random lists with the model's random histories twice: from the whole audit trail, and with --period-only.

const SEED = 1;
const LIVES = 8;
const STEPS_BETWEEN = 8;

const rest = new RestDriver();
const random = seeded(SEED);
const pick = <Item>(items: readonly Item[]) => items[Math.floor(random() * items.length)] as Item;

/** A period, and a list for it with missing, foreign and made-up numbers, and with wrong dates and documents. */
function randomList({ books }: LifeRun, prefix: string) {
  const holdings = books.holdings(prefix);
  const period = pick(holdings).date.slice(0, pick(["YYYY", "YYYY-MM", "YYYY-MM", "YYYY-MM-DD"]).length);
  const listed = holdings.filter(({ date }) => random() < (date.startsWith(period) ? 0.6 : 0.3));
  const rows = [pick(holdings), ...listed].map(({ text, date, drawId }) => {
    const command = books.calls.find(({ id }) => id === drawId)?.command;
    const document = command !== undefined && "documentRef" in command ? command.documentRef : "";
    return [
      random() < 0.05 ? `${text}7` : text,
      random() < 0.2 ? pick(holdings).date : date,
      random() < 0.2 ? "other" : document,
    ];
  });
  return { period, text: [["number", "date", "document"], ...rows].map(csvLine).join("") };
}

/** Everything that the option must not change. A date finding's `issue` only serves the advice. */
function outcomeOf({ findings, agrees, advice, reconciliation }: Awaited<ReturnType<typeof compareList>>) {
  const { numbersIssued, omissions, tally } = reconciliation;
  const otherSites = omissions.filter(({ reason }) => reason === "other_scope");
  const shown = findings.map(({ issue: _, ...finding }) => finding);
  return { findings: shown, agrees, advice, numbersIssued, otherSites, tally: tally.toJson() };
}

/** @returns undefined if the random list has no number that can be read */
async function compareBothWays(run: LifeRun, prefix: string) {
  const api = rest.reader(run.world);
  const sequence = { ...(await readFormats(api, prefix)), isComparison: true };
  const { period, text } = randomList(run, prefix);
  const asOf = new Date(pick(run.books.calls).time + pick([0, 1])).toISOString();
  const columns = { numberColumn: ["number"], dateColumn: "date", documentColumn: "document" };
  const options = { ...columns, period, ...(random() < 0.4 && { asOf }) };
  const list = await readListFiles([{ name: "list.csv", bytes: Buffer.from(text) }], sequence, options).catch(
    (error) => (error instanceof ListError ? undefined : Promise.reject(error)),
  );
  if (list === undefined) return undefined;
  const exportMonth = (month: string) => rest.exportMonth(run.world, prefix, month);
  const whole = await compareList(api, sequence, list, options);
  return { options, whole, periodOnly: await compareList(api, sequence, list, { ...options, exportMonth }) };
}

t.test("--period-only finds the same differences as reading the whole trail", async (t) => {
  const covered = new Set<string>();
  const check = async (run: LifeRun, prefix: string) => {
    const compared = await compareBothWays(run, prefix);
    if (compared === undefined) return;
    const { options, whole, periodOnly } = compared;
    const [found, expected] = [outcomeOf(periodOnly), outcomeOf(whole)];
    if (JSON.stringify(found) !== JSON.stringify(expected))
      t.strictSame(found, expected, `${prefix} at entry ${run.world.index}, ${JSON.stringify(options)}`);
    if (!periodOnly.verdict.includes(UNCOUNTED)) return void covered.add("whole trail");
    for (const { kind, isIssuedLater } of whole.findings) covered.add(isIssuedLater ? "issued later" : kind);
    for (const { command, result } of run.books.calls) {
      if (!("prefix" in command) || command.prefix !== prefix) continue;
      covered.add("reused" in result && result.reused.length > 0 ? "reused" : result.kind);
    }
  };
  const watch = (run: LifeRun) => async () => {
    const used = run.books.living.filter(({ prefix }) => run.books.holdings(prefix).length > 0);
    // The model would forgive an exception at an old level.
    if (used.length > 0 && random() < 1 / STEPS_BETWEEN) await check(run, pick(used).prefix).catch(t.error);
  };
  for (const family of ["general", "focused", "order", "settings", "ranges", "rare"] as const) {
    t.equal(await playLives({ seed: SEED, count: LIVES, family, shrinks: false, watch }), undefined, family);
  }
  const findings = ["absent", "unknown", "ended", "document", "date", "issued later"];
  const events = ["reused", "dateCorrected", "takenOver", "reserved", "voided", "whole trail"];
  t.same(
    [...findings, ...events].filter((one) => !covered.has(one)),
    [],
    "the histories had every kind of case",
  );
});
