/** At the end of a life, every way of reading the numbers must agree with the ledger. */
import { ExportCheck } from "../../../src/admin/verify/export.js";
import type { ExportAnswer, Query, QueryAnswer } from "../../../src/sequence/query.js";
import type { Gap, GapPlace } from "../../../src/sequence/slot-query.js";
import type { World } from "../world.js";
import {
  type Books,
  expectSame,
  findSeries,
  insist,
  MANUAL_LEVEL,
  type Sequence,
  type Series,
} from "./ledger/books.js";
import { scopeName } from "./ledger/calendar.js";
import { countersFrom, textsOf } from "./ledger/numbers.js";
import { numbersIn } from "./observe.js";

export async function compareReads(world: World, books: Books): Promise<void> {
  Object.assign(books, { time: world.time, steadyTime: world.steadyTime });
  for (const sequence of books.sequences.values()) {
    await compareExport(world, sequence);
    if (sequence.isDeleted) continue;
    await compareLookups(world, books, sequence);
    await compareDocuments(world, books, sequence);
    await compareSlots(world, books, sequence);
    await compareStatus(world, books, sequence);
  }
}

export function same(what: string, actual: unknown, expected: unknown): void {
  expectSame({ level: MANUAL_LEVEL }, what, actual, expected);
}

export async function read<Kind extends QueryAnswer["kind"]>(world: World, query: Query & { readonly kind: Kind }) {
  const answer = await world.query(query);
  insist(answer.kind === query.kind, `${query.kind} answered ${answer.kind}`);
  return answer as Extract<QueryAnswer, { readonly kind: Kind }>;
}

async function compareLookups(world: World, books: Books, { prefix, holdings }: Sequence): Promise<void> {
  const current = holdings.filter(({ series }) => !series.isOver);
  for (const fullNumber of new Set(textsOf(current))) {
    const { numbers } = await read(world, { kind: "number", prefix, fullNumber });
    const lives = current.filter(({ text }) => text === fullNumber);
    const found = numbers.filter(
      ({ isCurrent, draw }) => isCurrent || lives.some((one) => one.drawId === draw.messageId),
    );
    same(
      `lookup of ${fullNumber}`,
      [...new Set(found.map(({ draw, state }) => `${draw.messageId} ${state}`))].sort(),
      lives.map((holding) => `${holding.drawId} ${books.stateOf(holding)}`).sort(),
    );
  }
}

async function compareDocuments(world: World, books: Books, { prefix }: Sequence): Promise<void> {
  for (const name of books.documents.keys()) {
    const [owner, documentRef = ""] = name.split(" ");
    if (owner !== prefix) continue;
    const { drawn } = await read(world, { kind: "document", prefix, documentRef });
    const expected = books.document(prefix, documentRef)?.holdings ?? [];
    same(`numbers of the document ${documentRef}`, textsOf(drawn ? numbersIn(drawn) : []), textsOf(expected));
  }
}

async function compareStatus(world: World, books: Books, sequence: Sequence): Promise<void> {
  const { prefix, settings, holdings } = sequence;
  const scope = { site: "HQ", partition: "HQ", documentType: "HQ" };
  const { period, released, reserved, totalGenerated } = await read(world, { kind: "status", prefix, scope });
  const slots = [...(findSeries(sequence, period, scopeName(settings, scope))?.slots.values() ?? [])];
  const count = (state: string) => slots.filter((holding) => books.stateOf(holding) === state).length;
  same("status", [released, reserved, totalGenerated], [count("released"), count("reserved"), holdings.length]);
}

async function listGaps(world: World, prefix: string): Promise<Gap[]> {
  const gaps: Gap[] = [];
  const states = ["reserved", "released", "void", "skipped"] as const;
  let after: GapPlace | undefined;
  do {
    const page = await read(world, { kind: "gaps", prefix, after, limit: 4, states });
    gaps.push(...page.gaps);
    after = page.next;
  } while (after !== undefined);
  return gaps;
}

/** Compares `gaps` and `validate`. */
async function compareSlots(world: World, books: Books, sequence: Sequence): Promise<void> {
  const { prefix } = sequence;
  const gaps = await listGaps(world, prefix);
  const validation = await read(world, { kind: "validation", prefix, after: undefined, limit: 1000 });
  const nameOf = ({ period, scopeKey }: Pick<Series, "period" | "scopeKey">) => `${period}/${scopeKey}`;
  same("series", validation.series.map(nameOf).sort(), [...sequence.series.keys()].sort());
  for (const { states, problems, repeated, ...place } of validation.series) {
    const name = nameOf(place);
    const series = sequence.series.get(name) as Series;
    const listed = gaps.filter((gap) => nameOf(gap) === name).flatMap(slotsOf);
    const slots = [...series.slots.values()].map((one) => ({ counter: one.counter, state: books.stateOf(one) }));
    const unused = slots.filter(({ state }) => state !== "issued" && state !== "confirmed");
    const skipped = listed.filter(({ state }) => state === "skipped").map(({ counter }) => counter);
    same(
      `gaps of ${name}`,
      listed.filter(({ state }) => state !== "skipped"),
      unused.sort((one, other) => one.counter - other.counter),
    );
    checkHoles(series, skipped);
    for (const [state, count] of Object.entries(states)) {
      const expected = state === "skipped" ? skipped : slots.filter((slot) => slot.state === state);
      same(`${state} numbers of ${name}`, count, expected.length);
    }
    insist(repeated.length === 0 || series.epoch > 0, `validate reports repeats in ${name}`);
    same(`problems of ${name}`, problems.slice(repeated.length > 0 ? 1 : 0), []);
  }
  const unexplained = gaps.find(
    ({ state, changes }) => changes.length === 0 && (state === "void" || state === "skipped"),
  );
  insist(unexplained === undefined, `the gap at ${unexplained?.first} has no reason`);
}

function slotsOf({ first, last, count, state }: Gap) {
  const step = count === 1 ? 1 : (last - first) / (count - 1);
  return countersFrom(first, count, step).map((counter) => ({ counter, state }));
}

/** Every hole is a listed gap: there is no room for another step between two numbers that are issued or listed. */
function checkHoles(series: Series, skipped: readonly number[]): void {
  const { slots, sequence, hasOldImports, unlisted, lowest, current = 0 } = series;
  const issued = skipped.find((counter, place) => slots.has(counter) || skipped.indexOf(counter) !== place);
  insist(issued === undefined, `${issued} is listed as skipped, but is issued or listed twice`);
  insist(
    skipped.every((counter) => counter >= lowest),
    `${skipped[0]} is listed as skipped, but was never in reach`,
  );
  if (hasOldImports || sequence.isRedefined) return;
  const known = [...slots.keys(), ...skipped, ...unlisted.filter((counter) => counter <= current), current + 1];
  known.sort((one, other) => one - other);
  for (const [place, counter] of known.entries()) {
    const before = known[place - 1] ?? counter;
    insist(counter - before < 2 * sequence.largestStep, `no gap is listed between ${before} and ${counter}`);
  }
}

export async function exportLines(world: World, prefix: string): Promise<string[]> {
  const lines: string[] = [];
  for (let after: number | undefined = 0; after !== undefined; ) {
    const page: ExportAnswer = await read(world, { kind: "export", prefix, after, until: 0 });
    lines.push(...page.lines);
    after = page.next;
  }
  return lines;
}

/** The export and its second half verify and leave no number unaccounted for, and every draw has its record. */
async function compareExport(world: World, { prefix, holdings }: Sequence): Promise<void> {
  const lines = await exportLines(world, prefix);
  const middle = lines.findIndex((line, place) => place >= lines.length / 2 && line.includes('"link"')) + 1;
  for (const from of new Set([0, middle % lines.length])) {
    const check = new ExportCheck([], from > 0);
    for (const line of lines.slice(from)) check.read(line);
    const { faults, accounts } = check.end();
    same(`faults in the export from line ${from}`, [...faults, ...accounts.flatMap(({ missing }) => missing)], []);
  }
  const records = new Map(lines.map((line) => JSON.parse(line)).map((record) => [record.message_id, record]));
  for (const drawId of new Set(holdings.map((holding) => holding.drawId))) {
    const { ranges = [], step = 1 } = records.get(drawId) ?? {};
    const exported = (ranges as { first_counter: number; last_counter: number }[]).flatMap((range) =>
      countersFrom(range.first_counter, (range.last_counter - range.first_counter) / step + 1, step),
    );
    const issued = holdings.filter((holding) => holding.drawId === drawId).map(({ counter }) => counter);
    same(`exported numbers of ${drawId}`, exported, issued);
  }
}
