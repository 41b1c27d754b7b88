import { useRef, useState } from "preact/hooks";
import type { Api } from "../../../api-calls/calls.js";
import { collect, items } from "../../../api-calls/pages.js";
import type { Status } from "../../../api-calls/responses.js";
import { type Column, Table } from "../../components/table.js";
import { count } from "../../format.js";
import { useLoaded, useShared } from "../../state.js";

const SERIES_MAX = 2000;
const SHOWN_MAX = 12;
const EVERY_MS = 1500;
/** Counting scans the whole sequence. So a page that stays open pauses this many times as long as a count took. */
const PAUSE_FACTOR = 50;
/** A sequence with more numbers is only counted on request, so that opening its page stays cheap. */
const NUMBERS_MAX = 100_000;

export interface PeriodCount {
  readonly period: string;
  /** Includes the numbers that were voided or released since. */
  readonly issued: number;
  readonly gaps: number;
}

/** Adds up each period's series, newest first. */
async function countPeriods(api: Api, prefix: string): Promise<readonly PeriodCount[]> {
  const request = { prefix, short_pages: true };
  const { entries, isComplete } = await collect(items(api, "validateNumbers", request), SERIES_MAX);
  if (!isComplete) throw new Error(`it has more than ${count(SERIES_MAX)} series`);
  const periods = new Map<string, PeriodCount>();
  for (const { period, ...series } of entries) {
    const { issued = 0, gaps = 0 } = periods.get(period) ?? {};
    const unused = series.released + series.void;
    periods.set(period, {
      period,
      issued: issued + series.issued + series.confirmed + series.reserved + unused,
      gaps: gaps + unused + series.skipped,
    });
  }
  return [...periods.values()].sort((a, b) => (a.period < b.period ? 1 : -1));
}

interface LastCount {
  /** The sequence's total when it was counted. */
  readonly drawn: number;
  /** The earliest time for the next count, by `performance.now`. */
  readonly dueAt: number;
  readonly counts: Promise<readonly PeriodCount[]>;
}

/** Counts the numbers of each period, if the sequence restarts. */
export function usePeriods(status: Status | undefined) {
  const { connection } = useShared();
  const last = useRef<LastCount>(undefined);
  const [isRequested, setRequested] = useState(false);
  const hasPeriods = status !== undefined && status.period !== "" && status.version > 0;
  const isCounted = hasPeriods && (isRequested || status.total_generated <= NUMBERS_MAX);
  const load = async (signal: AbortSignal, isPoll: boolean) => {
    if (!isCounted) return undefined;
    const startedAt = performance.now();
    const { prefix, total_generated: drawn } = status;
    const known = last.current;
    if (isPoll && known && (known.drawn === drawn || startedAt < known.dueAt)) return known.counts;
    const counts = countPeriods(connection.until(signal), prefix);
    // After a failure, count again even if nothing is drawn.
    const counted = await counts.then(
      () => drawn,
      () => Number.NaN,
    );
    const dueAt = startedAt + (performance.now() - startedAt) * PAUSE_FACTOR;
    last.current = { drawn: counted, dueAt, counts };
    return counts;
  };
  const { value, error } = useLoaded(load, String(isCounted), EVERY_MS);
  const onCount = hasPeriods && !isCounted ? () => setRequested(true) : undefined;
  return { periods: error === undefined ? value : undefined, error, onCount };
}

const COLUMNS: readonly Column<PeriodCount>[] = [
  { title: "Period", cell: ({ period }) => period || "without restarts" },
  { title: "Issued", cell: ({ issued }) => count(issued), class: "number" },
  { title: "Gaps", cell: ({ gaps }) => count(gaps), class: "number" },
];

type PeriodsProps = ReturnType<typeof usePeriods> & { readonly status: Status };

/** Lists the latest periods, once there is one besides the current one. */
export function Periods({ status, periods = [], error, onCount }: PeriodsProps) {
  if (onCount !== undefined) {
    return (
      <section class="card">
        <h2>Periods</h2>
        <p class="hint">This sequence is large, so counting can take a while.</p>
        <button type="button" onClick={onCount}>
          Count each period
        </button>
      </section>
    );
  }
  if (error === undefined && periods.every(({ period }) => period === status.period)) return null;
  return (
    <section class="card">
      <h2>Periods</h2>
      {error === undefined ? (
        <Table label="Periods" rows={periods} columns={COLUMNS} keyOf={({ period }) => period} maxRows={SHOWN_MAX} />
      ) : (
        <p class="aside">This sequence's periods weren't counted: {error.message}</p>
      )}
      {(error !== undefined || periods.length > SHOWN_MAX) && (
        <p class="aside">
          <code>folio validate {status.prefix}</code> lists them all.
        </p>
      )}
    </section>
  );
}
