import { setTimeout as sleep } from "node:timers/promises";
import { FolioError } from "../../client/error.js";
import { errorText } from "../../lib/thrown.js";
import type { Api } from "../api-calls/calls.js";
import { CommandFailure } from "../api-calls/errors.js";
import { exitCode, exitCodeOf } from "../api-calls/exit-code.js";
import { checkGuard } from "./check-guard.js";
import { type Database, outage, type Query } from "./database.js";
import { setupFailure } from "./database-settings.js";
import { PageDraws } from "./draws.js";
import { missingIndexes } from "./indexes.js";
import type { Layout } from "./layout.js";
import {
  type Backlog,
  countWaiting,
  latestWaiting,
  readPage,
  totalWaiting,
  tryLock,
  type WaitingTotal,
} from "./read.js";
import { checkWritable, PageTooLong, savePage } from "./save.js";
import { findTable, type Table } from "./table.js";
import { MINUTE_MS, type Waits, waitingLine } from "./waits.js";

const PAGE_LENGTH = 1000;
/** After a timeout, pages only grow again while they take less than this. */
const QUICK_PAGE_MS = 2000;
/** After this time, a page starts no further request, and saves what it has. */
const PAGE_MS = 5000;
/** The pause after a page that emptied the table. It doubles while there is no work. */
const PAUSE_MS = { busy: 50, idle: 500, outage: 2000 };
/** Counting a long backlog takes time from numbering it. */
const COUNT_EVERY_MS = 10_000;
/** Every wait in the loop has a limit. Unless --deadline is long, they add up to less than this. */
const HUNG_MS = 10 * MINUTE_MS;

/** The longest that a page waits for Folio: its last sequence may need one request for its rows, and three calls around it. */
export const pageMsMax = (deadlineMs: number) => PAGE_MS + 4 * deadlineMs;

export interface NumberingOptions {
  readonly layout: Layout;
  readonly database: Database;
  readonly folio: Api;
  readonly waits: Waits;
  readonly stop: AbortSignal;
  /** A monotonic clock, in ms, for the checks of the guard. */
  readonly now: () => number;
  /** How long to wait for another copy before calling that an outage. */
  readonly lockWaitMsMax: number;
  /** Whether `run` counts the waiting rows for `status`. */
  readonly countsWaiting?: boolean;
}

export interface Status {
  /** The loop is running, although it may be in an outage. */
  readonly isAlive: boolean;
  readonly numbered: number;
  readonly stoppedSequences: number;
  /** When it last finished a page, since 1970; 0 if it never has. */
  readonly succeededAtMs: number;
  /** Undefined while the table can't be read. */
  readonly waiting: WaitingTotal | undefined;
}

/** "more": rows may be left. "done": every row has its number or is set aside. "busy": another copy has the lock. */
type Progress = "more" | "done" | "busy";

/** Numbers a table, one page at a time. */
export class Numbering {
  numbered = 0;
  readonly #options: NumberingOptions;
  /** Undefined until it is checked, and again after an error of the database. */
  #table: Table | undefined;
  /** The lines about the table that were logged last. */
  #announced = "";
  #guardCheckedAt = 0;
  #hasStarted = false;
  #until = "infinity";
  /** How many rows of a page may draw. The whole page is still read, so that it can be sorted by date. */
  #rowsMax = PAGE_LENGTH;
  #busySince: number | undefined;
  #reportedAt = performance.now();
  #loopedAt = performance.now();
  #countedAt = Number.NEGATIVE_INFINITY;
  #waiting: WaitingTotal | undefined;
  #succeededAtMs = 0;
  /** The log has said that it is retrying, and not yet that it works again. */
  #isRetrying = false;

  constructor(options: NumberingOptions) {
    this.#options = options;
  }

  get status(): Status {
    const { waits, lockWaitMsMax } = this.#options;
    return {
      isAlive: performance.now() - this.#loopedAt < Math.max(HUNG_MS, lockWaitMsMax),
      numbered: this.numbered,
      stoppedSequences: waits.stoppedSequences,
      succeededAtMs: this.#succeededAtMs,
      waiting: this.#table === undefined ? undefined : this.#waiting,
    };
  }

  /** Runs until it is stopped. It only throws for wrong settings, and only at the start. */
  async run(): Promise<void> {
    let pauseMs = PAUSE_MS.busy;
    while (!this.#options.stop.aborted) {
      this.#loopedAt = performance.now();
      const before = this.numbered;
      const progress = await this.step().catch((error: unknown) => this.#outlive(error));
      pauseMs = this.numbered > before ? PAUSE_MS.busy : Math.min(2 * pauseMs, PAUSE_MS.idle);
      if (this.#options.countsWaiting) await this.#countIfDue();
      if (progress !== "more") await this.#pause(pauseMs);
    }
  }

  /** Numbers the rows that are waiting now. @returns how many of them still wait */
  async runOnce(): Promise<number> {
    const { database, waits, stop } = this.#options;
    const table = await this.#prepare();
    this.#until = await database.transaction((query) => latestWaiting(query, table));
    for (let progress = "more"; progress !== "done" && !stop.aborted; ) {
      progress = await this.#numberPage(table);
      if (progress === "busy") await this.#pause(PAUSE_MS.busy);
    }
    const backlogs = await this.#count(table);
    await waits.report(async () => backlogs);
    return backlogs.reduce((sum, { count }) => sum + count, 0);
  }

  /** Numbers one page, and logs what is due. */
  async step(): Promise<Progress> {
    const { waits } = this.#options;
    try {
      const table = await this.#prepare();
      const progress = await this.#numberPage(table);
      if (progress === "done") waits.retryDue();
      // In the middle of a backlog, the counts are incomplete. So only a long backlog is interrupted for them.
      if (progress === "more" && performance.now() - this.#reportedAt < MINUTE_MS) return progress;
      this.#reportedAt = performance.now();
      await waits.report(() => this.#count(table));
      return progress;
    } catch (error) {
      if (!(error instanceof FolioError)) this.#table = undefined;
      throw error;
    }
  }

  /** Checks the table and the key, so that nothing is drawn that couldn't be saved. */
  async #prepare(): Promise<Table> {
    const { layout, database, folio, waits, now } = this.#options;
    this.#table ??= await database.transaction(async (query) => {
      const table = await findTable(query, layout);
      await checkWritable(query, table);
      this.#announce(table, await this.#requireGuard(query, table), await missingIndexes(query, table));
      return table;
    });
    const table = this.#table;
    // A migration can drop the guard at any time.
    if (now() - this.#guardCheckedAt >= MINUTE_MS)
      await database.transaction((query) => this.#requireGuard(query, table));
    const role = this.#hasStarted ? undefined : (await folio.call("getCluster", {})).permissions?.role;
    if (role === "reader")
      throw new CommandFailure(exitCode.forbidden, "the API key has the role reader, and can't draw");
    if (role === "administrator")
      waits.log("warning: an administrator's key also numbers rows in a softly closed period");
    this.#hasStarted = true;
    return table;
  }

  /** @returns its warnings @throws CommandFailure if the guard doesn't protect the rows */
  async #requireGuard(query: Query, table: Table): Promise<readonly string[]> {
    const { problem, warnings } = await checkGuard(query, table, this.#options.layout);
    if (problem !== null) throw setupFailure(problem);
    this.#guardCheckedAt = this.#options.now();
    return warnings;
  }

  #announce({ name, description }: Table, warnings: readonly string[], indexes: readonly string[]): void {
    const advice = `warning: ${name} lacks an index. Add it to your migrations and your model:`;
    const lines = [
      `numbering ${description}`,
      ...warnings.map((warning) => `warning: ${warning}`),
      ...indexes.map((statement) => `${advice} ${statement}`),
    ];
    if (lines.join() !== this.#announced) for (const line of lines) this.#options.waits.log(line);
    this.#announced = lines.join();
  }

  async #numberPage(table: Table): Promise<Progress> {
    const { waits, lockWaitMsMax } = this.#options;
    const startMs = performance.now();
    const progress = await this.#numberIfFree(table).catch((error: unknown) => {
      if (!(error instanceof PageTooLong)) throw error;
      if (waits.takeLine("slow")) waits.log(error.message);
      this.#rowsMax = Math.ceil(error.length / 4);
    });
    if (progress === undefined) return "more";
    if (performance.now() - startMs < QUICK_PAGE_MS) this.#rowsMax = Math.min(2 * this.#rowsMax, PAGE_LENGTH);
    this.#busySince = progress === "busy" ? (this.#busySince ?? startMs) : undefined;
    if (performance.now() - (this.#busySince ?? Infinity) <= lockWaitMsMax) return progress;
    throw outage(`another copy has held the lock for over ${Math.round(lockWaitMsMax / 1000)} s; see its log`);
  }

  /** The page is read while this copy has the lock, so another copy can't have numbered its rows meanwhile. */
  async #numberIfFree(table: Table): Promise<Progress> {
    const { layout, database, folio, waits, stop } = this.#options;
    const page = await database.transaction(async (query) => {
      if (!(await tryLock(query, table))) return undefined;
      const filter = { length: PAGE_LENGTH, until: this.#until, exceptIds: waits.ids, exceptPrefixes: waits.prefixes };
      const read = await readPage(query, table, filter);
      const endsAt = performance.now() + PAGE_MS;
      const isTimeUp = () => stop.aborted || performance.now() > endsAt;
      const check = { idName: table.columns.id.name, switchedAtMs: layout.switchedAtMs };
      const draws = new PageDraws(folio, waits, check, this.#rowsMax, isTimeUp);
      await draws.run(read);
      const saved = draws.drawn.length === 0 ? 0 : await savePage(query, table, draws.drawn, waits);
      return { saved, failure: draws.outage, isLast: draws.isComplete && read.rows.length < PAGE_LENGTH };
    });
    if (page === undefined) return "busy";
    this.numbered += page.saved;
    // Under a rate limit, every page of a long backlog saves some rows, and then fails.
    if (page.failure === undefined || page.saved > 0) this.#succeededAtMs = Date.now();
    if (page.failure !== undefined) throw page.failure;
    if (this.#isRetrying) waits.log("working again");
    this.#isRetrying = false;
    return page.isLast ? "done" : "more";
  }

  /** Logs an outage, and waits before the next attempt. */
  async #outlive(error: unknown): Promise<Progress> {
    const isFolio = error instanceof FolioError;
    if (!isFolio && !(error instanceof CommandFailure)) throw error;
    const code = isFolio ? exitCodeOf(error.code) : error.exitCode;
    if (!this.#hasStarted && (code === exitCode.usage || code === exitCode.forbidden)) throw error;
    const { waits } = this.#options;
    // The lines matter more than their counts, which are only known while the database works.
    const table = this.#table;
    const count = async (): Promise<Backlog[]> => (table === undefined ? [] : this.#count(table).catch(() => []));
    if (waits.takeLine(isFolio ? error.code : error.message)) {
      waits.log(waitingLine(await count(), `${isFolio ? `${error.code}: ` : ""}${error.message} (retrying)`));
      this.#isRetrying = true;
    }
    // Under a rate limit, every page of a long backlog can end like this.
    if (isFolio) await waits.report(count);
    const askedMs = Math.min((isFolio && error.retryAfterMs) || 0, MINUTE_MS);
    await this.#pause(Math.max(PAUSE_MS.outage, askedMs));
    return "more";
  }

  /** A count that fails doesn't hold up the numbering. */
  async #countIfDue(): Promise<void> {
    const { database, waits, stop } = this.#options;
    const table = this.#table;
    if (table === undefined || stop.aborted || performance.now() - this.#countedAt < COUNT_EVERY_MS) return;
    try {
      this.#waiting = await database.transaction((query) => totalWaiting(query, table));
    } catch (error) {
      if (!(error instanceof CommandFailure)) throw error;
      this.#waiting = undefined;
      if (waits.takeLine("count")) waits.log(`warning: can't count the waiting rows: ${errorText(error)}`);
    }
    this.#countedAt = performance.now();
  }

  #count(table: Table) {
    return this.#options.database.transaction((query) => countWaiting(query, table, this.#until));
  }

  #pause(pauseMs: number): Promise<unknown> {
    return sleep(pauseMs, undefined, { signal: this.#options.stop }).catch(() => undefined);
  }
}
