import type { Consistency } from "../../../lib/administration.js";
import { dayStart } from "../../../sequence/public/definitions.js";
import { type ExportSelection, exportRecords, findPeriodEntries } from "../../../sequence/public/queries.js";
import { documentFilter } from "../../../sequence/public/reports.js";
import { CallerLimit } from "../auth/caller-limit.js";
import type { Backend, ProposeOptions } from "../backend.js";
import { queryExisting } from "../endpoint/results.js";
import { type ResolvedPeriod, resolvePeriod } from "./resolve-period.js";

/** A time range in ms since the epoch. `from` is inclusive, `to` exclusive. */
export interface TimeRange {
  readonly from?: number;
  readonly to?: number;
}

/** An export's cursor: the index of the log entry to continue after, and that of the last entry to include. */
export type ExportCursor = Pick<ExportSelection, "after" | "until">;

const START: ExportCursor = { after: 0, until: 0 };

export interface RecordPage {
  /** One record per line, as JSON. */
  readonly lines: readonly string[];
  /** undefined on the last page. */
  readonly next: ExportCursor | undefined;
}

/** Limited because each open export holds a page in memory, and a connection for as long as its client reads. */
const EXPORTS_PER_CALLER_MAX = 16;

/** Limits concurrent exports per server. A caller that has reached its limit must retry later or use another node. */
export class RecordExports {
  readonly #backend: Backend;
  readonly #open = new CallerLimit("concurrent exports", EXPORTS_PER_CALLER_MAX);

  constructor(backend: Backend) {
    this.#backend = backend;
  }

  /**
   * Iterates over the pages of an export. The first fails with NOT_EXECUTED if too many exports are open.
   * @param write converts a page for the caller
   */
  pages<Written>(
    request: ExportRequest,
    options: ProposeOptions,
    write: (page: RecordPage) => Written | Promise<Written>,
  ): AsyncIterableIterator<Written> {
    return new PageIterator(this.#backend, request, { ...options, write, open: this.#open });
  }
}

export interface ExportRequest extends TimeRange, Pick<ExportSelection, "entries"> {
  readonly prefix: string;
  /** Absent: start with the first record. */
  readonly cursor?: ExportCursor;
}

interface PageOptions<Written> extends ProposeOptions {
  readonly write: (page: RecordPage) => Written | Promise<Written>;
  /** The server's open exports. */
  readonly open: CallerLimit;
}

/**
 * Iterates over a sequence's records, up to the one that was the newest when the export began. This isn't a generator,
 * which would keep each page in memory until the next is requested, even if the client has stopped reading.
 */
class PageIterator<Written> implements AsyncIterableIterator<Written, undefined> {
  readonly #backend: Backend;
  readonly #query: Omit<ExportSelection, keyof ExportCursor>;
  readonly #options: PageOptions<Written>;
  /** undefined after the last page. */
  #next: ExportCursor | undefined;
  #consistency: Consistency = "linearizable";
  /** Set while the export counts as open: from its first page to its end. */
  #freeSlot: (() => void) | undefined;

  constructor(
    backend: Backend,
    { prefix, from, to, entries, cursor = START }: ExportRequest,
    options: PageOptions<Written>,
  ) {
    this.#backend = backend;
    const times = { ...(from === undefined ? {} : { from }), ...(to === undefined ? {} : { to }) };
    this.#query = { prefix, ...times, ...(entries && { entries }) };
    this.#options = options;
    this.#next = cursor;
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  /** @throws Problem or OperatingFailure */
  async next(): Promise<IteratorResult<Written, undefined>> {
    const { open, write, callerKey } = this.#options;
    if (this.#next === undefined) return this.return();
    this.#freeSlot ??= open.take(callerKey);
    try {
      return { value: await write(await this.#page(this.#next)), done: false };
    } catch (error) {
      await this.return();
      throw error;
    }
  }

  async return(): Promise<IteratorReturnResult<undefined>> {
    this.#next = undefined;
    this.#freeSlot?.();
    this.#freeSlot = undefined;
    return { value: undefined, done: true };
  }

  async #page(cursor: ExportCursor): Promise<RecordPage> {
    const query = { ...this.#query, ...cursor };
    const { lines, next, until } = await queryExisting(
      this.#backend,
      exportRecords,
      query,
      this.#consistency,
      this.#options,
    );
    // The first read made this node catch up, so it already has every record of the later pages.
    this.#consistency = "local";
    this.#next = next === undefined ? undefined : { after: next, until };
    return { lines, next: this.#next };
  }
}

/** Converts a period to times, in the sequence's time zone. @throws Problem */
export async function periodTimeRange(backend: Backend, prefix: string, period: string): Promise<TimeRange> {
  const { definition, days } = await resolvePeriod(backend, prefix, period);
  const { zoneTransitions } = definition;
  return { from: dayStart(days.first, zoneTransitions), to: dayStart(days.last + 1, zoneTransitions) };
}

/**
 * Selects the records about numbers whose document is dated in the period: the entries to export, and a filter for
 * their lines. The filter remembers earlier records, so pass it the lines oldest first.
 */
export async function selectDocuments(
  backend: Backend,
  { definition: { prefix }, calendars, days }: ResolvedPeriod,
  options: ProposeOptions,
) {
  const query = { prefix, days, withMoved: true } as const;
  const { entries, corrections } = await queryExisting(backend, findPeriodEntries, query, "local", options);
  return { entries, isIncluded: documentFilter(calendars, days, corrections) };
}
