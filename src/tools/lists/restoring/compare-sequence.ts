// Chooses which rows and which of Folio's records are compared for one sequence.

import { comparableDocument } from "../../../sequence/public/names.js";
import type { Api } from "../../api-calls/calls.js";
import { readFormats } from "../../api-calls/format-history.js";
import { first } from "../../api-calls/pages.js";
import { findSlots } from "../reconciling/counter-histories.js";
import type { Extent } from "../reconciling/coverage.js";
import type { Finding } from "../reconciling/findings.js";
import { issuedNumbers } from "../reconciling/issued-numbers.js";
import { LaterEvents } from "../reconciling/later-events.js";
import type { MonthExport } from "../reconciling/period-numbers.js";
import type { Trail } from "../reconciling/trail.js";
import type { ApplicationLists, ListRow } from "./application-lists.js";
import { type ComparedPart, compareInParts } from "./compare-in-parts.js";
import { EXAMPLES_MAX } from "./differences.js";
import { closedBeforeRestoreTest, findClosedEnd } from "./open-months.js";
import type { Repaired } from "./repairs.js";
import { Spool } from "./spool.js";

/** With more unknown numbers than this in a part, reading the whole trail is quicker than looking up each. */
const LOOKUPS_MAX = 10_000;

export interface CompareOptions {
  readonly lists: ApplicationLists;
  /** The message id of the restore that is being finished. */
  readonly restoreId?: string | undefined;
  /** When the export began, in RFC 3339. */
  readonly asOf?: string | undefined;
  /** A sequence with more rows is compared in parts of about this size, and without its rows that are closed for good. */
  readonly partRows: number;
  readonly exportMonth: MonthExport;
  readonly onRead?: (count: number) => void;
}

/** The stretch of the audit trail that is read. */
interface Stretch {
  /** A message id. */
  readonly after?: string | undefined;
  readonly asOf?: string | undefined;
  /** Set if it was opened already. */
  readonly trail?: Trail | undefined;
}

/**
 * @param onWaiting is called for each number that no list has, because the row that it was drawn for still waits for it
 * @returns the compared parts, and how many rows are left out because their period is closed for good
 */
export async function compareSequence(
  client: Api,
  { target, closings }: Repaired,
  options: CompareOptions & { readonly wholeTrail: Trail | undefined },
  onWaiting: () => void,
) {
  const { lists, restoreId, asOf, partRows, exportMonth, onRead } = options;
  const { prefix, version } = target.config;
  // The restore lost this tenant's sequence, and the import creates it again from the shared definition.
  const isNew = version === 0;
  const sequence = isNew ? target : await readFormats(client, prefix);
  const isClosed = await closedBeforeRestoreTest(client, { prefix, closings, restoreId });
  const total = lists.countOf(prefix);
  const skipsClosed = total > partRows && closings.some(({ mode }) => mode === "hard");
  function* openRows() {
    for (const row of lists.rowsOf(prefix, target.timeZone)) if (!skipsClosed || !isClosed(row[1])) yield row;
  }
  const { count, listedMonths } = skipsClosed ? survey(openRows()) : { count: total, listedMonths: [] };
  onRead?.(total - count);
  const search = { prefix, today: target.today, listedMonths, isClosed, exportMonth };
  const after = skipsClosed ? await findClosedEnd(client, search) : undefined;

  /** Compares rows with a stretch of the trail. Those that may only differ because of its ends get a second look. */
  async function* compare(rows: Iterable<ListRow>, rowCount: number, stretch: Stretch, extent: Extent): Parts {
    const issued = isNew
      ? { events: new LaterEvents(), issues: [] }
      : await issuedNumbers(client, sequence, stretch.asOf, stretch.after, stretch.trail)(true);
    const settings = { hasDocumentIds: true, isComplete: true, absentMax: EXAMPLES_MAX, ...extent };
    const partCount = Math.ceil(rowCount / partRows);
    const { formats } = sequence;
    const doubted = new Spool<ListRow>();
    try {
      for await (const part of compareInParts({ formats, rows, issued, partCount, options: settings, onRead })) {
        const numbers = await findDoubted(client, prefix, part.findings, stretch);
        for (const row of part.rows) if (numbers.has(row[0])) doubted.add("", row);
        yield { ...part, findings: part.findings.filter(({ firstFullNumber }) => !numbers.has(firstFullNumber)) };
      }
      if (doubted.count("") === 0) return;
      const wider = stretch.asOf === undefined ? {} : { after: stretch.after };
      yield* compare(doubted.read(""), doubted.count(""), wider, { isExcused: () => true });
    } finally {
      doubted.close();
    }
  }
  const waitingIds = new Set(Array.from(lists.waitingIdsOf(prefix), comparableDocument));
  // A number that was imported without a date belongs to the period that its text shows.
  const isExcused: Extent["isExcused"] = (series, { date = "", isUndated, documentRef = "" }) => {
    if (isClosed((isUndated && series.date) || date)) return true;
    // A row only takes one number.
    const isAwaited = waitingIds.delete(comparableDocument(documentRef));
    if (isAwaited) onWaiting();
    return isAwaited;
  };
  const trail = after === undefined && asOf === undefined ? options.wholeTrail : undefined;
  return { closedRows: total - count, parts: compare(openRows(), count, { after, asOf, trail }, { isExcused }) };
}

type Parts = AsyncGenerator<ComparedPart>;

function survey(rows: Iterable<ListRow>) {
  const listedMonths = new Set<string>();
  let count = 0;
  for (const [, date] of rows) {
    count += 1;
    if (date !== "") listedMonths.add(date.slice(0, "YYYY-MM".length));
  }
  return { count, listedMonths };
}

/** The listed numbers whose findings may be wrong, because only a stretch of the trail was read. */
async function findDoubted(client: Api, prefix: string, findings: readonly Finding[], { after, asOf }: Stretch) {
  const numbersOf = (isWanted: (finding: Finding) => boolean) =>
    new Set(findings.filter(isWanted).map(({ firstFullNumber }) => firstFullNumber));
  // An export takes a while, and may have changes from after it began. So a row only differs if it also does now.
  if (asOf !== undefined) return numbersOf(({ kind }) => kind !== "absent");
  // A number seems lost if its row is dated in an open month, but Folio has it in a closed one.
  const unknown = numbersOf(({ kind }) => after !== undefined && kind === "unknown");
  if (unknown.size > LOOKUPS_MAX) return unknown;
  const issued = await first(findSlots(client, prefix, [...unknown]), (slots) => slots.length > 0);
  return issued === undefined ? new Set<string>() : unknown;
}
