import { StoredUnfinished } from "../../../../generated/folio/sequence/v1/sequence.js";
import { endOf, openEnd, type UnfinishedImport } from "../../../bounds/bounds.js";
import { civilFromDays } from "../../../definition/civil-date.js";
import { daysOfPeriod, daysOfSeries } from "../../../definition/closed-periods.js";
import { dayOfPeriod } from "../../../definition/period.js";
import { dateRefusal, scopeRefusal } from "../../../draws/select-series.js";
import { numberRenderer } from "../../../format/render.js";
import type { Sequence } from "../../../state/ledger.js";
import type { Series, SeriesRef } from "../../../state/series.js";
import { scopeValuesOf } from "../../../state/series-identity.js";
import { isPattern, selects } from "../../../tenants.js";
import { sequenceRange, seriesKey, seriesOfKey } from "../../codec/row-keys.js";
import { seriesOfRow } from "../../codec/rows.js";
import type { Reading } from "../../reading.js";
import type { SequenceTables } from "../../tables/tables.js";

const IMPORTS_MAX = 1000;
const ROWS_PER_SCAN = 100;

interface ImportSearch {
  /** A prefix or a pattern; undefined: all sequences. */
  readonly prefix: string | undefined;
  /** Only imports whose missing numbers may belong to this period. */
  readonly period?: string | undefined;
  /** Only the import that ends at this number. */
  readonly fullNumber?: string | undefined;
  /** How many series to search for imports from old versions, which aren't in the index of unfinished imports. */
  readonly seriesMax: number;
}

/** The imports that haven't reached the end of their list, by sequence and series. */
export async function listUnfinishedImports(
  reading: Reading,
  query: ImportSearch,
): Promise<{ readonly imports: readonly UnfinishedImport[]; readonly isMore: boolean }> {
  const { tables } = reading;
  const { prefix, fullNumber, seriesMax } = query;
  // Every status read asks this, and most sequences never have a list end.
  const search = prefix === undefined || isPattern(prefix) ? undefined : tables.listEndSearches.get(prefix);
  if ((search?.emptyWithin ?? -1) >= seriesMax) return { imports: [], isMore: false };
  let hasCandidates = false;
  const found = new Map<string, UnfinishedImport>();
  for await (const name of candidates(reading, query)) {
    hasCandidates = true;
    if (prefix !== undefined && !selects(prefix, name.prefix)) continue;
    const unfinished = importIn(tables, name, query.period);
    if (unfinished === undefined || (fullNumber !== undefined && unfinished.fullNumber !== fullNumber)) continue;
    found.set(seriesKey(name), unfinished);
    if (found.size > IMPORTS_MAX) break;
  }
  if (search !== undefined && !hasCandidates) search.emptyWithin = seriesMax;
  const imports = [...found].sort(([a], [b]) => (a < b ? -1 : 1)).map(([, unfinished]) => unfinished);
  return { imports: imports.slice(0, IMPORTS_MAX), isMore: imports.length > IMPORTS_MAX };
}

/** The series that may have a list end. Some come twice, and some belong to a deleted sequence. */
async function* candidates(reading: Reading, { prefix, seriesMax }: ImportSearch): AsyncGenerator<SeriesRef> {
  const only = prefix === undefined || isPattern(prefix) ? undefined : prefix;
  const rowsOf = (table: "unfinished" | "listed") =>
    reading.rows({ ...sequenceRange(table, only), limit: ROWS_PER_SCAN });
  for await (const { key, value } of rowsOf("unfinished")) {
    yield { ...seriesOfKey(key), ...StoredUnfinished.decode(value) };
  }
  // List ends from before level 12 aren't in that index. Search where they are stored: in "listed"
  // rows if their series doesn't exist yet, and otherwise in the series' own rows (the table "s").
  for await (const { key } of rowsOf("listed")) yield seriesOfKey(key);
  for await (const rows of reading.lastPages({ ...sequenceRange("s", only), limit: ROWS_PER_SCAN }, seriesMax)) {
    yield* rows.map(seriesOfRow).filter(({ listEnd }) => listEnd !== undefined);
  }
}

/** The series' unfinished import, if it has one whose missing numbers may belong to the period `asked`. */
function importIn(tables: SequenceTables, name: SeriesRef, asked: string | undefined): UnfinishedImport | undefined {
  const { prefix, period, scopeKey } = name;
  const sequence = tables.sequence(prefix);
  const series = tables.series(prefix, period, scopeKey);
  const end = endOf(tables, name, series);
  if (sequence === undefined || end === undefined) return undefined;
  const { counter, note } = end;
  const days = asked === undefined ? undefined : daysOfPeriod(sequence.definition, asked);
  if (days !== undefined) {
    const { first, last } = daysOfSeries(sequence.definition, period);
    // If a draw has skipped the missing numbers, they can't be dated later than that draw.
    const gap = series && tables.dates.skipped(series).findLast((skipped) => skipped.first <= counter);
    const lastDay = gap !== undefined && gap.last >= counter ? Math.min(last, gap.day) : last;
    if (first > days.last || lastDay < days.first) return undefined;
  }
  const fullNumber = note?.fullNumber ?? inCurrentFormat(sequence, name, series, counter);
  const isSkipped = openEnd(tables, prefix, name, series) !== counter;
  return { prefix, period, scopeKey, counter, fullNumber, isSkipped, note };
}

/**
 * Formats a list end that was stored without its full number, using the current format. Returns the bare counter if the
 * format needs a date or scope value that the series doesn't have.
 */
function inCurrentFormat(
  sequence: Sequence,
  { period, scopeKey }: SeriesRef,
  series: Series | undefined,
  counter: number,
) {
  const { definition, template, ledger } = sequence;
  const date = period === "" ? civilFromDays(series?.lastDay ?? ledger.latestDay) : dayOfPeriod(period, definition);
  const scope = scopeValuesOf(definition.scope, scopeKey);
  if (date === undefined || scope === undefined) return String(counter);
  const refusal = dateRefusal(definition, template, date) ?? scopeRefusal(template, scope);
  return refusal === undefined ? numberRenderer(definition, date, scope)(counter) : String(counter);
}
