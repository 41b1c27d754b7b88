import {
  eachRow,
  type JournalEntry,
  lastJournalEntry,
  type RowRange,
  readJournal,
  type StateRange,
  type StateRow,
  type StateStore,
  scanRows,
} from "../../raft/machine.js";
import type { CommandContext } from "../apply-context.js";
import type { DocumentOwner } from "../found-number.js";
import type { Rules } from "../levels.js";
import type { Drawn } from "../state/draw-request.js";
import type { AuditChain } from "./audit/chain.js";
import { cacheOf } from "./codec/row-keys.js";
import type { SequenceMachine } from "./sequence-machine.js";
import type { SequenceTables } from "./tables/tables.js";

/** Yields to the node's other work. A caller's own pause throws once that caller has disconnected. */
export type Pause = () => Promise<void>;

/** Counts work that a query has done, and pauses once a slice is full. */
export type Pace = (work?: number) => Promise<void> | undefined;

/** The parts of a node that queries use. */
export interface ReadingNode {
  readonly pause: Pause;
  readonly appliedIndex: () => number;
  /** How far the cluster's time was set back in total. Reservations expire by a clock that never goes back. */
  readonly setBackMs: () => number;
  /** The node's plugins that store documents. */
  readonly documentOwners?: readonly DocumentOwner[];
}

export interface Sources {
  readonly state: StateStore;
  readonly machine: SequenceMachine;
  readonly node: ReadingNode;
}

/**
 * A query's only way to the state (queries/README.md). The machine keeps its newest changes in memory, so the methods
 * that read rows write those back first. The methods that read any number of rows also pause between pages.
 */
export class Reading {
  readonly #sources: Sources;
  /** ms since the epoch; decides the date of a status or preview. */
  readonly now: number;
  /** The time by which reservations expire. */
  readonly steadyTime: number;
  readonly rules: Rules;
  readonly pause: Pause;

  constructor(sources: Sources, now: number, rules: Rules, pause: Pause) {
    this.#sources = sources;
    this.now = now;
    this.steadyTime = now + sources.node.setBackMs();
    this.rules = rules;
    this.pause = pause;
  }

  /** The newest applied state. Apply changes its objects in place, so copy what must outlast an `await`. */
  get tables(): SequenceTables {
    return this.#sources.machine.tables;
  }

  get machine(): Pick<SequenceMachine, "changed" | "history" | "isPaused" | "knownNumbers" | "outcomeOf" | "reloads"> {
    return this.#sources.machine;
  }

  get chain(): Pick<AuditChain, "head" | "heads"> {
    return this.#sources.machine.chain;
  }

  get node(): Omit<ReadingNode, "pause"> {
    return this.#sources.node;
  }

  /** The context of a command that would be applied now. */
  commandContext(): CommandContext {
    return { time: this.now, stamp: this.now, steadyTime: this.steadyTime, rules: this.rules, index: 0, ordinal: 0 };
  }

  /** Returns a function that gives the full number of each of a draw's counters. */
  renderer({ definition, date, scope }: Pick<Drawn, "definition" | "date" | "scope">): (counter: number) => string {
    return this.machine.history.renderers.renderer(definition, date, scope);
  }

  get(key: string): Uint8Array | undefined {
    return this.#storeWith(key).get(key);
  }

  /** Reads up to `limit` rows of one table, as of the moment of the call. It doesn't pause. */
  page(range: StateRange): Promise<StateRow[]> {
    return scanRows(this.#storeWith(range.gte), range);
  }

  /**
   * Yields a range of one table, and pauses after each page of `limit` rows. The rows have every change from before
   * the call, and may have later ones.
   */
  rows(range: RowRange & { readonly limit?: number }): AsyncGenerator<StateRow> {
    return eachRow(this.#storeWith(range.gte), range, this.pause);
  }

  /** Like `rows`, but yields whole pages from the range's end until it has `rowsMax`, and only pauses after full ones. */
  async *lastPages(range: RowRange & { readonly limit: number }, rowsMax: number): AsyncGenerator<readonly StateRow[]> {
    const state = this.#storeWith(range.gte);
    for (let read = 0, { lt } = range; read < rowsMax; read += range.limit) {
      const rows = await scanRows(state, { ...range, lt, reverse: true });
      yield rows;
      const last = rows[range.limit - 1];
      if (last === undefined) return;
      lt = last.key;
      await this.pause();
    }
  }

  /** Lends the rows behind `tables` to a synchronous function, such as a dry run. They are written back only once. */
  withRows<Result>(read: (rows: Pick<StateStore, "get">) => Result): Result {
    this.tables.writeBack();
    return read(this.#sources.state);
  }

  /** An entry of the journal; undefined if it has no block. */
  entry(index: number): JournalEntry | undefined {
    return readJournal(this.#sources.state, index);
  }

  lastEntry(): Promise<JournalEntry | undefined> {
    return lastJournalEntry(this.#sources.state);
  }

  /** Awaiting anything but a pause or a scan doesn't let the node's other work run, so every long loop needs a pace. */
  pace(workPerSlice: number): Pace {
    let sincePause = 0;
    return (work = 1) => {
      sincePause += work;
      if (sincePause < workPerSlice) return undefined;
      sincePause = 0;
      return this.pause();
    };
  }

  /** A reading that continues if this caller disconnects, as work that several callers share must. */
  detached(): Reading {
    return this.withPause(this.#sources.node.pause);
  }

  withPause(pause: Pause): Reading {
    return new Reading(this.#sources, this.now, this.rules, pause);
  }

  /** The store, with every change to the key's table. */
  #storeWith(key: string): StateStore {
    const cache = cacheOf(key);
    if (cache !== undefined) this.#sources.machine[cache].writeBack();
    return this.#sources.state;
  }
}
