// The rows and sequences that are set aside so that they don't hold up the others, and the log that says why.

import { escapeInvisible } from "../../lib/escape-invisible.js";
import type { Backlog } from "./read.js";

export const MINUTE_MS = 60_000;
const RETRY_LOCKED_MS = 3000;
const RETRY_PAUSED_MS = 5000;
const NEVER_MS = Number.MAX_SAFE_INTEGER;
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
  /** What has been logged in the minute that ends at `#minuteEndsAt`. */
  readonly #logged = new Set<string>();
  #minuteEndsAt = 0;
  #pausedAt = Number.NEGATIVE_INFINITY;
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

  setLockedAside(id: string, kind: string, reason: string): void {
    this.#cause(`lock ${kind}`, { reason, retryMs: RETRY_LOCKED_MS }).ids.push(id);
  }

  setSequenceAside(prefix: string, reason: string): void {
    this.#cause(`sequence ${prefix}`, { reason: `Folio rejects ${prefix}: ${reason}`, retryMs: MINUTE_MS, prefix });
  }

  setPausedAside(prefix: string): void {
    this.#pausedAt = this.#now();
    const reason = `${prefix} is paused after a restore, until an administrator runs folio finish-restore`;
    this.#cause(`paused ${prefix}`, { reason, retryMs: RETRY_PAUSED_MS, prefix });
  }

  /** Whether a sequence was paused in the last minute, so that it or others probably still are. */
  get expectsPause(): boolean {
    return this.#now() - this.#pausedAt < MINUTE_MS;
  }

  /** It never resumes. If two tables share a series, importing this one's numbers doesn't make it safe. */
  stopSequence(prefix: string, reason: string): void {
    this.#cause(`stopped ${prefix}`, { reason, retryMs: NEVER_MS, prefix });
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

  get stoppedSequences(): number {
    return [...this.#causes.values()].filter(({ retryMs }) => retryMs === NEVER_MS).length;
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

  /** Whether this is the minute's first line about the subject. */
  takeLine(subject: string): boolean {
    const logged = this.#loggedThisMinute();
    if (logged.has(subject)) return false;
    logged.add(subject);
    return true;
  }

  /** Logs each cause that is due. @param count is only called if a sequence needs it */
  async report(count: () => Promise<readonly Backlog[]>): Promise<void> {
    if (this.#unused !== undefined && this.takeLine("unused")) this.reportUnused();
    const logged = this.#loggedThisMinute();
    if (logged.has("rest")) return;
    const room = Math.max(0, LINES_PER_MINUTE - logged.size);
    const due = [...this.#causes].filter(([key]) => this.takeLine(key)).map(([, cause]) => cause);
    // A stopped sequence comes first, and a lock last.
    due.sort((one, other) => other.retryMs - one.retryMs);
    const counted = due.some(({ prefix }) => prefix !== undefined) ? await count() : [];
    const sequences = new Map(counted.map((backlog) => [backlog.prefix, backlog]));
    const lines = due.flatMap(({ prefix, ids, reason }) => {
      const backlog = prefix === undefined ? { count: ids.length, id: ids[0] ?? "" } : sequences.get(prefix);
      return backlog === undefined ? [] : [{ ...backlog, reason }];
    });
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

  #loggedThisMinute(): Set<string> {
    if (this.#now() >= this.#minuteEndsAt) {
      this.#logged.clear();
      this.#minuteEndsAt = this.#now() + MINUTE_MS;
    }
    return this.#logged;
  }

  #cause(key: string, first: Omit<Cause, "ids">): Cause {
    const cause = this.#causes.get(key) ?? { ...first, ids: [] };
    this.#causes.set(key, cause);
    return cause;
  }
}
