import { NEWEST_LEVEL, type StateStore } from "../../../raft/machine.js";
import { rulesAt } from "../../levels.js";
import { DocumentEntries } from "../audit/document-entries.js";
import { EarlierHeads } from "../audit/earlier-heads.js";
import { EventCursors } from "../audit/event-cursors.js";
import { EventNumbers } from "../audit/event-numbers.js";
import { MonthIndex } from "../audit/month-index.js";
import { type Pause, Reading, type ReadingNode, type Sources } from "../reading.js";
import type { SequenceMachine } from "../sequence-machine.js";
import { NumberLookups } from "./numbers/number-lookups.js";
import { StopScan } from "./sequences/stop-scan.js";

/** A function that reads one node's applied state. It is never stored or sent. */
export interface Query<Fields, Answer> {
  (reading: Reading, fields: Fields, caches: Caches): Answer;
  /** Whether it may read many rows or much of the journal. Such reads are limited per caller, and take turns. */
  readonly isLong?: (fields: Fields) => boolean;
}

/** The indexes and scans that a node keeps from one query to the next. */
export interface Caches {
  readonly cursors: EventCursors;
  readonly documents: DocumentEntries;
  readonly earlierHeads: EarlierHeads;
  readonly eventNumbers: EventNumbers;
  readonly lookups: NumberLookups;
  readonly months: MonthIndex;
  readonly stops: StopScan;
}

/** Answers queries from one node's applied state. README.md says which moment an answer shows. */
export class SequenceQueries {
  readonly #sources: Sources;
  readonly #caches: Caches;

  constructor(state: StateStore, machine: SequenceMachine, node: ReadingNode) {
    this.#sources = { state, machine, node };
    this.#caches = {
      cursors: new EventCursors(state),
      documents: new DocumentEntries(),
      earlierHeads: new EarlierHeads(),
      eventNumbers: new EventNumbers(),
      lookups: new NumberLookups(),
      months: new MonthIndex(),
      stops: new StopScan(),
    };
  }

  get pause(): Pause {
    return this.#sources.node.pause;
  }

  /**
   * @param now ms since the epoch; decides the date of a status or preview
   * @param level the cluster's level (src/raft/state-machine/feature-levels.ts)
   * @param pause yields to the node's other work, and throws once the caller has disconnected
   * @throws StorageFailure when the state cannot be read
   */
  async run<Fields, Answer>(
    query: Query<Fields, Answer>,
    fields: NoInfer<Fields>,
    now: number,
    level: number = NEWEST_LEVEL,
    pause: Pause = this.pause,
  ): Promise<Awaited<Answer>> {
    return await query(new Reading(this.#sources, now, rulesAt(level), pause), fields, this.#caches);
  }
}
