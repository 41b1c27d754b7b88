import { type AuditFilter, listRecords } from "../../../sequence/public/queries.js";
import type { AuditRecord } from "../../../sequence/public/reports.js";
import { ANONYMOUS } from "../auth/api-keys.js";
import type { Backend } from "../backend.js";
import { ownEvents, queryExisting } from "../endpoint/results.js";
import { DrawTally } from "./activity-counter.js";

const PAGE = 1000;
/** Limits how much of the journal one request reads. The next request continues where it stopped. */
const PAGES_PER_READ = 20;
const DRAWS: AuditFilter = { kinds: ["drawn"] };

/**
 * Counts recent draws from the journal, on demand and reading each record once. It starts at the newest record, reads
 * backwards until it has covered a day, and on each call also reads the draws that were added since.
 */
export class DrawActivity {
  readonly #backend: Backend;
  readonly #tally = new DrawTally();
  /** Counts the draws that had no API key, for all sequences together. Unlike in `#tally`, a batch counts as one. */
  readonly #keyless = new DrawTally();
  /** `#newest` and `#oldest` are message ids. All draws between them have been counted. */
  #newest: string | undefined;
  #oldest = "";
  #countedSince = Number.POSITIVE_INFINITY;
  #reading: Promise<void> | undefined;

  constructor(backend: Backend) {
    this.#backend = backend;
  }

  /**
   * @returns the tally, and since when it is complete
   * @throws OperatingFailure when the journal cannot be read
   */
  async read(now: number): Promise<{ readonly tally: DrawTally; readonly since: number }> {
    this.#reading ??= this.#catchUp(now).finally(() => {
      this.#reading = undefined;
    });
    await this.#reading;
    return { tally: this.#tally, since: Math.max(this.#countedSince, this.#tally.beginsAt()) };
  }

  /**
   * Counts the draws without an API key in the last 24 hours, at any node. The count is incomplete if the journal is
   * too long to read in one call.
   */
  async keylessDraws(now: number): Promise<{ readonly draws: number; readonly isComplete: boolean }> {
    const { tally, since } = await this.read(now);
    this.#keyless.advance(now);
    const draws = this.#keyless.byHour(ANONYMOUS).reduce((sum, count) => sum + count, 0);
    return { draws, isComplete: since <= tally.beginsAt() };
  }

  async #catchUp(now: number): Promise<void> {
    this.#tally.advance(now);
    let pages = 0;
    if (this.#newest === undefined) {
      const end = await this.#events("latest");
      this.#newest = end.next;
      // Reading backwards must include the last record itself.
      this.#oldest = nextId(end.next);
      this.#countedSince = now;
    }
    for (let isMore = true; isMore && pages < PAGES_PER_READ; pages++) {
      const page = await this.#events(this.#newest);
      this.#newest = page.next;
      isMore = page.isMore;
      this.#add(page.records);
    }
    while (this.#countedSince > this.#tally.beginsAt() && pages++ < PAGES_PER_READ) await this.#readOlder();
  }

  async #readOlder(): Promise<void> {
    const from = this.#tally.beginsAt();
    const query = {
      newestFirst: true,
      after: this.#oldest,
      limit: PAGE,
      filter: { ...DRAWS, from },
    } as const;
    const { records, next } = await queryExisting(this.#backend, listRecords, query, "local");
    this.#add(records);
    this.#oldest = next ?? this.#oldest;
    this.#countedSince = next === undefined ? 0 : (records.at(-1)?.time ?? this.#countedSince);
  }

  #events(after: string) {
    return ownEvents(this.#backend, { after, limit: PAGE, filter: DRAWS });
  }

  #add(records: readonly AuditRecord[]): void {
    for (const { prefix, time, count = 1, principal } of records) {
      this.#tally.add(prefix, time, count);
      if (principal === ANONYMOUS) this.#keyless.add(ANONYMOUS, time, 1);
    }
  }
}

/** The message id that follows a cursor's. */
function nextId(cursor: string): string {
  const [, index, ordinal] = /^(\d+)-(\d+)/.exec(cursor) ?? [];
  return `${index}-${Number(ordinal) + 1}`;
}
