/** At the end of a life, the summary and the period reports must add up, agree with the ledger, and respect every close (docs/audit.md). */
import { SUMMARISE_NUMBERS } from "../../../src/api/audit/summary.js";
import { createDependencies, type EndpointContext } from "../../../src/api/endpoint/context.js";
import type { Responses } from "../../../src/api/endpoints.js";
import { RecordDays } from "../../../src/sequence/report/calendar.js";
import { computeFigures, type Figures, periodSeries } from "../../../src/sequence/report/figures.js";
import { PeriodRecords } from "../../../src/sequence/report/period-records.js";
import type { ExportedRecord } from "../../../src/sequence/report/records.js";
import { ScriptedBackend } from "../../api/harness/scripted-backend.js";
import { ownSigner } from "../../api/harness/signer.js";
import type { World } from "../world.js";
import {
  type Books,
  type Call,
  type Holding,
  insist,
  MANUAL_LEVEL,
  mayBeOffStep,
  type Sequence,
} from "./ledger/books.js";
import { DAY_MS } from "./ledger/calendar.js";
import { exportLines, read, same } from "./reads.js";

const COUNTS = ["total", "in_use", "void", "released", "skipped"] as const;
/** By then every reservation has expired. */
const LATER = Date.UTC(2100, 0, 1);

const SIGNER = ownSigner();

const dayOf = (date: string) => Date.parse(date) / DAY_MS;

export async function compareReports(world: World, { sequences, calls }: Books): Promise<void> {
  for (const sequence of sequences.values()) {
    if (!sequence.isDeleted && !mayBeOffStep(sequence)) await compareMonths(world, sequence, calls);
  }
}

/** GET /summary has a line for each series and month. Reservations have expired by the real clock, which it uses. */
async function compareSummary(world: World, { prefix, holdings }: Sequence): Promise<void> {
  const backend = new ScriptedBackend();
  backend.answer = (query) => world.query(query);
  const context = { ...createDependencies(backend, SIGNER), readOptions: {} } as EndpointContext;
  const { months } = (await SUMMARISE_NUMBERS.handler({ prefix }, context)) as Responses["summariseNumbers"];
  const groups = new Map<string, Holding[]>();
  for (const holding of holdings.filter((one) => one.series.slots.get(one.counter) === one)) {
    const { period, scopeKey, epoch } = holding.series;
    const name = [holding.date.slice(0, 7), period, scopeKey, epoch].join();
    groups.set(name, [...(groups.get(name) ?? []), holding]);
  }
  const expected = [...groups.values()].map((group) => {
    const [first, last] = [0, -1].map((end) => group.sort((one, other) => one.counter - other.counter).at(end));
    const cancelled = group.filter(({ state }) => state !== "issued" && state !== "confirmed");
    return [first?.date.slice(0, 7), first?.text, last?.text, group.length, cancelled.length].join();
  });
  const lines = months.map((one) =>
    [one.month, one.first_full_number, one.last_full_number, one.total, one.cancelled].join(),
  );
  same("summary", lines.sort(), expected.sort());
}

async function compareMonths(world: World, sequence: Sequence, calls: readonly Call[]): Promise<void> {
  const { prefix } = sequence;
  const records: ExportedRecord[] = (await exportLines(world, prefix)).map((line) => JSON.parse(line));
  const { calendars } = await read(world, { kind: "period", prefix, period: "" });
  const report = async (first: number, last: number) => {
    const query = {
      kind: "periodReport",
      prefix,
      days: { first, last },
      calendars,
      record: records.length,
      time: LATER,
    } as const;
    return (await read(world, query)).lists;
  };
  const reader = (first: number, last: number) => new PeriodRecords(new RecordDays(calendars), { first, last });
  const wasDeleted = records.some(({ kind }) => kind === "deleted");
  if (!wasDeleted) await compareSummary(world, sequence);

  const starts = [
    ...new Set(["2000-01", "2020-12", "2021-01", "2021-02", ...sequence.holdings.map(({ date }) => date.slice(0, 7))]),
  ].sort();
  const bounds = [...starts.map((month) => dayOf(`${month}-01`)), LATER / DAY_MS];
  const parts: Figures[] = [];
  for (const [place, first] of bounds.slice(0, -1).entries()) {
    const last = (bounds[place + 1] ?? 0) - 1;
    const found = await report(first, last);
    const full = reader(first, last);
    for (const record of records) full.read(record);
    same(`${starts[place]} by its index and by all records`, outline(found), outline(figuresAt(full, LATER)));
    if (!wasDeleted) compareWithLedger(found, sequence, first, last);
    parts.push(found);
  }
  const whole = await report(dayOf("2000-01-01"), LATER / DAY_MS);
  for (const count of COUNTS)
    same(
      `${count} of all months`,
      parts.reduce((sum, part) => sum + part[count], 0),
      whole[count],
    );

  for (const { result, id, level, time } of calls) {
    if (
      result.kind !== "periodClosed" ||
      result.prefix !== prefix ||
      !result.changed ||
      result.mode === "open" ||
      level < MANUAL_LEVEL
    )
      continue;
    const isHard = result.mode === "hard";
    const [first, last] = [dayOf(result.firstDay), dayOf(result.hardUntil ?? result.lastDay)];
    if (first <= last) checkClose(reader(first, last), records, { id, isHard, time });
  }
}

function figuresAt(records: PeriodRecords, time: number): Figures {
  return computeFigures(records, periodSeries(records, time));
}

function outline(figures: Figures) {
  const gaps = figures.gaps.map((gap) =>
    [gap.period, gap.scope_key, gap.epoch, gap.first_counter, gap.count, gap.state, gap.record].join(),
  );
  const listed = [...figures.changes, ...figures.after_close].map(({ record }) => record);
  return { counts: COUNTS.map((count) => figures[count]), gaps: gaps.sort(), listed, mode: figures.mode };
}

function compareWithLedger(found: Figures, { holdings }: Sequence, first: number, last: number): void {
  const own = holdings.filter(
    (one) => one.series.slots.get(one.counter) === one && dayOf(one.date) >= first && dayOf(one.date) <= last,
  );
  const count = (...states: string[]) => own.filter(({ state }) => states.includes(state)).length;
  const expected = [count("issued", "confirmed"), count("void"), count("released", "reserved")];
  same(`numbers in use, void and released from day ${first}`, [found.in_use, found.void, found.released], expected);
}

/** After any close, each record that changes the figures is listed. After a hard close, it can only settle a reservation. */
function checkClose(
  reader: PeriodRecords,
  records: readonly ExportedRecord[],
  { id, isHard, time }: { id: string; isHard: boolean; time: number },
): void {
  let before: string | undefined;
  for (const record of records) {
    reader.read(record);
    if (before === undefined && record["message_id"] !== id) continue;
    const figures = figuresAt(reader, time);
    const { counts, gaps } = outline(figures);
    const now = JSON.stringify([counts, gaps]);
    if (before !== undefined && now !== before) {
      const listed = reader.afterClose.at(-1);
      const what = `${record["kind"]} ${record["message_id"]} changed the days that ${id} closed`;
      insist(listed?.record === record, `${what}, and isn't listed`);
      insist(
        !isHard ||
          ((listed.settlesOpen === true || reader.closed?.["message_id"] !== id) &&
            counts[0] === JSON.parse(before)[0][0]),
        `${what} for good`,
      );
    }
    before = now;
  }
}
