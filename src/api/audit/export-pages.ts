import { includesDay } from "../../sequence/definition/closed-periods.js";
import { dayStart } from "../../sequence/definition/time-zone.js";
import type { ExportQuery } from "../../sequence/query.js";
import { RecordDays } from "../../sequence/report/calendar.js";
import { NumbersByDate } from "../../sequence/report/numbers-by-date.js";
import type { Backend, Consistency, ProposeOptions } from "../backend.js";
import { answerOf } from "../endpoint/results.js";
import { Problem } from "../schema/problem.js";
import { type ResolvedPeriod, resolvePeriod } from "./resolve-period.js";

/** ms since the epoch, inclusive / exclusive. */
export interface ExportedTimes {
  readonly from?: number;
  readonly to?: number;
}

/** Behind which record an export goes on, and up to which one: what is newer is left out on every page. */
export type ExportPlace = Pick<ExportQuery, "after" | "until">;

const FROM_THE_FIRST: ExportPlace = { after: 0, until: 0 };

export interface RecordPage {
  /** Of JSON, a record each. */
  readonly lines: readonly string[];
  /** undefined: these were the last. */
  readonly next: ExportPlace | undefined;
}

/** Each holds a page in memory, and its connection as long as its caller reads. */
const EXPORTS_MAX = 16;

/** Limits concurrent exports per edge. Further callers must retry or use another node. */
export class RecordExports {
  readonly #backend: Backend;
  readonly #open = new Set<object>();

  constructor(backend: Backend) {
    this.#backend = backend;
  }

  /**
   * The first page is refused with NOT_EXECUTED where there are too many.
   * @param write what the caller makes of a page
   */
  pages<Written>(
    asked: RecordsAsked,
    options: ProposeOptions,
    write: (page: RecordPage) => Written | Promise<Written>,
  ): AsyncIterableIterator<Written> {
    return new WrittenPages(this.#backend, asked, { ...options, write, open: this.#open });
  }
}

export interface RecordsAsked extends ExportedTimes {
  readonly prefix: string;
  /** Absent: from the first one on. */
  readonly place?: ExportPlace;
}

interface Writing<Written> extends ProposeOptions {
  readonly write: (page: RecordPage) => Written | Promise<Written>;
  /** Those under way. */
  readonly open: Set<object>;
}

/**
 * The records of a sequence up to what is the newest one now. No generator: that would hold each page until it is asked for the next
 * one, and a reader may have stopped for good.
 */
class WrittenPages<Written> implements AsyncIterableIterator<Written, undefined> {
  readonly #backend: Backend;
  readonly #query: Omit<ExportQuery, keyof ExportPlace>;
  readonly #writing: Writing<Written>;
  /** undefined: there are no more. */
  #next: ExportPlace | undefined;
  #consistency: Consistency = "linearizable";

  constructor(backend: Backend, { prefix, from, to, place = FROM_THE_FIRST }: RecordsAsked, writing: Writing<Written>) {
    this.#backend = backend;
    const times = { ...(from === undefined ? {} : { from }), ...(to === undefined ? {} : { to }) };
    this.#query = { kind: "export", prefix, ...times };
    this.#writing = writing;
    this.#next = place;
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  /** @throws Problem */
  async next(): Promise<IteratorResult<Written, undefined>> {
    const { open, write } = this.#writing;
    if (this.#next === undefined) return this.return();
    if (!open.has(this) && open.size >= EXPORTS_MAX) {
      throw new Problem("NOT_EXECUTED", `${EXPORTS_MAX} exports are under way at this node already`);
    }
    open.add(this);
    try {
      return { value: await write(await this.#page(this.#next)), done: false };
    } catch (error) {
      await this.return();
      throw error;
    }
  }

  async return(): Promise<IteratorReturnResult<undefined>> {
    this.#next = undefined;
    this.#writing.open.delete(this);
    return { value: undefined, done: true };
  }

  async #page(place: ExportPlace): Promise<RecordPage> {
    const query = { ...this.#query, ...place };
    const { answer } = await this.#backend.query(query, this.#consistency, this.#writing);
    const { lines, next, until } = answerOf(answer, "export", query.prefix);
    this.#consistency = "local";
    this.#next = next === undefined ? undefined : { after: next, until };
    return { lines, next: this.#next };
  }
}

/** Converts a period to times, in the sequence's time zone. @throws Problem */
export async function timesOfPeriod(backend: Backend, prefix: string, period: string): Promise<ExportedTimes> {
  const { definition, days } = await resolvePeriod(backend, prefix, period);
  const { zoneTransitions } = definition;
  return { from: dayStart(days.first, zoneTransitions), to: dayStart(days.last + 1, zoneTransitions) };
}

/** Returns a filter for the lines of an export, oldest first. It passes the records about the numbers of a period's documents. */
export function documentFilter({ calendars, days }: ResolvedPeriod): (line: string) => boolean {
  const dates = new RecordDays(calendars);
  const numbers = new NumbersByDate((record) => (includesDay(days, dates.documentDay(record)) ? "inside" : undefined));
  return (line) => numbers.read(JSON.parse(line)).length > 0;
}
