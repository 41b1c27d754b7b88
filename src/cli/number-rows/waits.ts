// The rows and sequences that are set aside so that they don't hold up the others, and the log that says why.

import { escapeInvisible } from "../../lib/escape-invisible.js";
import type { Backlog } from "./table.js";

export const MINUTE_MS = 60_000;
const RETRY_LOCKED_MS = 3000;
/** If more causes than this are due in a minute, the rest share one line. */
const LINES_PER_MINUTE = 20;
const LINE_LENGTH_MAX = 1000;

interface Cause {
  /** Why the first of its rows waits. */
  readonly reason: string;
  readonly retryMs: number;
  /** The sequence, if the cause concerns all its rows. */
  readonly prefix?: string;
  readonly ids: string[];
  retryAt?: number;
}

export function waitingLine(backlogs: readonly Omit<Backlog, "prefix">[], reason: string): string {
  const count = backlogs.reduce((sum, backlog) => sum + backlog.count, 0);
  if (count === 0) return reason;
  const id = backlogs[0]?.id.slice(0, 200) || "(no id)";
  return count === 1 ? `1 row is waiting, ${id}: ${reason}` : `${count} rows are waiting, such as ${id}: ${reason}`;
}

export class Waits {
  readonly #now: () => number;
  readonly #write: (line: string) => void;
  readonly #causes = new Map<string, Cause>();
  /** When each cause was logged, for a minute. */
  readonly #loggedAt = new Map<string, number>();
  #unused: { count: number; readonly first: string } | undefined;

  /** @param now a monotonic clock, in ms */
  constructor(now: () => number, write: (line: string) => void) {
    this.#now = now;
    this.#write = write;
  }

  log(line: string): void {
    this.#write(escapeInvisible(line.replace(/\s+/g, " ").slice(0, LINE_LENGTH_MAX)));
  }

  /** @param kind is the same for rows that share a line of the log */
  setRowAside(id: string, kind: string, reason: string): void {
    this.#cause(`row ${kind}`, { reason, retryMs: MINUTE_MS }).ids.push(id);
  }

  setLockedAside(id: string, reason: string): void {
    this.#cause(`lock ${reason}`, { reason, retryMs: RETRY_LOCKED_MS }).ids.push(id);
  }

  setSequenceAside(prefix: string, reason: string): void {
    this.#cause(`sequence ${prefix}`, { reason: `Folio rejects ${prefix}: ${reason}`, retryMs: MINUTE_MS, prefix });
  }

  /** It never resumes. If two tables share a series, importing this one's numbers doesn't make it safe. */
  stopSequence(prefix: string, reason: string): void {
    this.#cause(`stopped ${prefix}`, { reason, retryMs: Number.POSITIVE_INFINITY, prefix });
  }

  /** Notes a number that was drawn for a row that no longer waits for it. */
  noteUnused(description: string): void {
    this.#unused ??= { count: 0, first: description };
    this.#unused.count++;
  }

  get ids(): readonly string[] {
    return [...this.#causes.values()].flatMap(({ ids }) => ids);
  }

  get prefixes(): readonly string[] {
    return [...this.#causes.values()].flatMap(({ prefix }) => prefix ?? []);
  }

  /**
   * Lets the next page try again what has waited long enough. Call it only when no other row is waiting: under a rate
   * limit, retries could otherwise use up every minute's calls.
   */
  retryDue(): void {
    for (const [key, cause] of this.#causes) {
      cause.retryAt ??= this.#now() + cause.retryMs;
      if (cause.retryAt <= this.#now()) this.#causes.delete(key);
    }
  }

  /** Whether a line about this may be logged now. If so, the next one is due in a minute. */
  takeLine(key: string): boolean {
    for (const [old, time] of this.#loggedAt) if (time + MINUTE_MS <= this.#now()) this.#loggedAt.delete(old);
    if (this.#loggedAt.has(key)) return false;
    this.#loggedAt.set(key, this.#now());
    return true;
  }

  /** Logs each cause that is due. @param count is only called if a sequence needs it */
  async report(count: () => Promise<readonly Backlog[]>): Promise<void> {
    if (this.#unused !== undefined && this.takeLine("unused")) this.reportUnused();
    const due = [...this.#causes].filter(([key]) => this.takeLine(key)).map(([, cause]) => cause);
    const counted = due.some(({ prefix }) => prefix !== undefined) ? await count() : [];
    const sequences = new Map(counted.map((backlog) => [backlog.prefix, backlog]));
    const lines = due.flatMap(({ prefix, ids, reason }) => {
      const backlog = prefix === undefined ? { count: ids.length, id: ids[0] ?? "" } : sequences.get(prefix);
      return backlog === undefined ? [] : [{ ...backlog, reason }];
    });
    const room = Math.max(0, LINES_PER_MINUTE - (this.#loggedAt.size - due.length));
    for (const line of lines.slice(0, room)) this.log(waitingLine([line], line.reason));
    const rest = lines.slice(room);
    if (rest.length > 0 && this.takeLine("rest")) {
      this.log(waitingLine(rest, `${rest[0]?.reason} (the first of ${rest.length} further causes)`));
    }
  }

  reportUnused(): void {
    if (this.#unused === undefined) return;
    const { count, first } = this.#unused;
    const numbers = count === 1 ? "1 number is unused," : `${count} numbers are unused, such as`;
    this.log(`${numbers} ${first}. See docs/documents.md#reconcile-your-invoices`);
    this.#unused = undefined;
  }

  #cause(key: string, first: Omit<Cause, "ids">): Cause {
    const cause = this.#causes.get(key) ?? { ...first, ids: [] };
    this.#causes.set(key, cause);
    return cause;
  }
}
