import type { Definition } from "../definition/definition.js";
import type { NumberFormat } from "../definition/definition-template.js";
import type { KeyRing } from "./api-keys.js";
import type { IdempotencyRecord, KeyScope, KeyUsage, Lanes } from "./idempotency-record.js";
import type { Extent, FormerSequence, Sequence } from "./ledger.js";
import type { Reservation } from "./reservation.js";
import type { KeyedReset } from "./reset-record.js";
import type { DeferredSkip, ListEnd, NumberRange, Run, Series, SeriesRef } from "./series.js";
import type { Settings } from "./settings.js";
import type { ChangePosition, Pool, SlotDates, SlotMark } from "./slot-mark.js";

/** The last backup that was verified and reported. */
export interface LastBackup {
  /** ms since the epoch. */
  readonly time: number;
  /** The newest log entry that it holds. */
  readonly index: number;
  readonly bytes: number;
}

/** What the cluster remembers about its restores and recoveries. */
export interface Restore {
  /** When the latest restore took place, in ms since the epoch. */
  readonly time: number;
  /** The ids of the clusters that this one was restored from, directly or through earlier restores. */
  readonly predecessors: readonly string[];
  /** Set from a restore until its pause has ended for all sequences. */
  readonly pause?: RestorePause | undefined;
  /**
   * Below level 18: one for each restore that had a safety distance or lost counters, newest first. All sequences are
   * paused until `folio end-skipping` empties it.
   */
  readonly skips: readonly RestoreSkip[];
  /**
   * For each earlier cluster's log that a restore read: its last known entry. The restore recovered or skipped the
   * numbers up to there. Newest restore first. Empty before level 10.
   */
  readonly ends: readonly HistoryEnd[];
}

export interface RestorePause {
  /** The safety distance, in slots. It follows the numbers that are imported during the pause. */
  readonly distance: number;
  /** Whether a sequence has resumed on its own. */
  readonly hasResumed: boolean;
}

/** A paused sequence. Its extent says how far its deferred skips go. */
export interface SequencePause extends Extent {
  /** The most numbers that one of its counters would skip. */
  readonly gap: number;
}

/** The rows of bounds/pause.ts and bounds/deferred-skips.ts. Use those files, which know when a row is outdated. */
export interface PauseRows {
  of(prefix: string): SequencePause | undefined;
  put(prefix: string, pause: SequencePause | undefined): void;
  /** The skip of a series that doesn't exist yet. `newSeries` moves it into the series. */
  deferredSkip(series: SeriesRef): DeferredSkip | undefined;
  putDeferredSkip(series: SeriesRef, skip: DeferredSkip): void;
}

/** The last entry of a cluster's log that a restore knew about. */
export interface HistoryEnd {
  readonly clusterId: string;
  readonly index: number;
  /** The start of the hash of that log entry, in hex. */
  readonly entryHash: string;
}

/** One restore's safety distance and lost counters, which a series skips at its next draw. */
export interface RestoreSkip {
  /**
   * The restore's first log entry. A series whose `restoredIndex` is at least this has already skipped for this
   * restore.
   */
  readonly since: number;
  /** The safety distance, in slots. */
  readonly distance: number;
  /** The highest counters that some sequences are known to have used in the lost data. The distance starts after them. */
  readonly lost: readonly LostCounter[];
}

/** What has happened to a series between a restore and `folio end-skipping`. */
export interface SinceRestore {
  /** The log entry that last wrote this row. */
  readonly index: number;
  /**
   * The counters from which the series skips the safety distance again (bounds/skip-points.ts). Ascending, at most one
   * per range.
   */
  readonly skipPoints: readonly number[];
  /** The entry of an import into the series; 0 if there was none. */
  readonly importedIndex: number;
}

export interface LostCounter {
  readonly prefix: string;
  readonly counter: number;
}

/**
 * Everything that apply reads and changes, synchronously. To change a sequence, a series or the key usage, modify the
 * object in place and then pass it to the matching `put` method. Implementations may cache these objects indefinitely.
 * A rejected command stores nothing, except that it may remove expired idempotency keys from the key usage.
 */
export interface SequenceState {
  /** undefined until a SeedSettings command has been applied. */
  settings(): Settings | undefined;
  putSettings(settings: Settings): void;

  keyRing(): KeyRing;
  putKeyRing(ring: KeyRing): void;

  isSuspended(tenant: string): boolean;
  putSuspended(tenant: string, isSuspended: boolean): void;

  sequence(prefix: string): Sequence | undefined;
  /** An existing prefix that differs from this one only in letter case. */
  sequenceInOtherCase(prefix: string): string | undefined;
  /** Lets `sequenceInOtherCase` find a new sequence. */
  indexLetterCase(prefix: string): void;
  /** Stores the definition as the current version. Earlier versions stay readable. The ledger is put separately. */
  putDefinition(sequence: Sequence): void;
  putLedger(sequence: Sequence): void;
  putClosings(sequence: Sequence): void;
  /** How many times a definition has set a format. */
  formatChanges(): number;
  /** The formats that were set since `formatChanges` returned `count`; undefined if they are no longer all stored. */
  formatsSince(count: number): readonly NumberFormat[] | undefined;
  putFormatChange(format: NumberFormat): void;
  /** @throws InvariantViolation for an unknown version */
  definitionVersion(prefix: string, version: number): Definition;
  /** Deletes the sequence. Its definition versions and the records of its documents and keys stay readable. */
  deleteSequence(sequence: Sequence, firstVersion: number): void;
  /** The most recently deleted sequence with this prefix. */
  formerSequence(prefix: string): FormerSequence | undefined;

  series(prefix: string, period: string, scopeKey: string): Series | undefined;
  /** Like `series`, but also finds what a deleted sequence left behind. */
  storedSeries(prefix: string, period: string, scopeKey: string): Series | undefined;
  /** Creates a series. If a deleted sequence had one in its place, it starts with the next epoch. */
  newSeries(prefix: string, period: string, scopeKey: string): Series;
  putSeries(series: Series): void;
  /**
   * The last number that an unfinished import will add to a series that doesn't exist yet. `newSeries` copies it into
   * the series.
   */
  listEnd(series: SeriesRef): ListEnd | undefined;
  /** Like `listEnd`, but also finds what a deleted sequence left behind. */
  storedListEnd(series: SeriesRef): ListEnd | undefined;
  putListEnd(series: SeriesRef, end: ListEnd | undefined): void;
  /** Adds the series to the index of unfinished imports, or removes it. */
  indexUnfinished(series: SeriesRef, isUnfinished: boolean): void;
  /**
   * Whether an import dropped this document id from these numbers, because the document had already drawn another
   * number.
   */
  wasLeftOut(series: Series, range: NumberRange, documentRef: string): boolean;
  putLeftOut(series: Series, range: NumberRange, documentRef: string): void;
  /** The series as of that epoch, if it is the current one or one of `keptEpochs`; otherwise undefined. */
  validEpoch(series: Series, epoch: number): Series | undefined;
  /** Stores a finished run of the series' epoch, as number `series.sealedRuns`. */
  sealRun(series: Series, run: Run): void;
  /** Reads a finished run by its ordinal. Later runs have higher counters. */
  sealedRun(series: Series, ordinal: number): Run;
  readonly fills: Fills;
  readonly dates: SlotDates;

  /** The row of marks that starts at slot `first` in the series' epoch (slots.ts). Put it after changing it. */
  slotMarks(series: Series, first: number): SlotMark[];
  putSlotMarks(series: Series, first: number, marks: SlotMark[]): void;
  /** The pool of the series' epoch. Put it after changing it. */
  pool(series: Series): Pool;
  putPool(series: Series, pool: Pool): void;
  /** @param id the message id of the command that reserved */
  reservation(id: string): Reservation | undefined;
  putReservation(id: string, reservation: Reservation): void;

  /** Can return an expired record. Nodes delete those at different times, so apply must treat one as absent. */
  keyedDraw(scope: KeyScope): IdempotencyRecord | undefined;
  putKeyedDraw(scope: KeyScope, record: IdempotencyRecord): void;
  /** Can return a reset of a deleted sequence. */
  keyedReset(prefix: string, key: string): KeyedReset | undefined;
  putKeyedReset(prefix: string, key: string, reset: KeyedReset): void;
  readonly lanes: Lanes;
  keyUsage(): KeyUsage;
  putKeyUsage(usage: KeyUsage): void;
  documentDraw(prefix: string, documentRef: string): IdempotencyRecord | undefined;
  /**
   * False if no document id is stored as a UUID in capitals. Nodes can answer differently, so use this only to avoid a
   * lookup, never to decide a result.
   */
  mayHaveCapitalUuids(): boolean;
  putDocumentDraw(prefix: string, documentRef: string, record: IdempotencyRecord): void;

  /** The newest entry that set the cluster's time back, or 0. The times of later entries ascend. */
  clockSetBackAt(): number;
  putClockSetBack(index: number): void;

  putLastBackup(backup: LastBackup): void;

  /** undefined if the cluster was never restored. */
  restore(): Restore | undefined;
  putRestore(restore: Restore): void;
  readonly pauses: PauseRows;
  /**
   * Can return a leftover from an earlier restore or a deleted sequence. Use bounds/since-restore.ts, which ignores
   * those.
   */
  sinceRestore(series: SeriesRef): SinceRestore | undefined;
  putSinceRestore(series: SeriesRef, value: SinceRestore): void;

  /** Indexes the entry in the sequence's audit trail. */
  indexAudit(prefix: string, index: number): void;
  /**
   * Indexes an entry that explains a document. The document's row can't lead there: it only points to the document's
   * draw.
   */
  indexExplanation(prefix: string, index: number): void;
  /** Indexes an explanation by the draw that it is about. @param counter undefined: all numbers of that draw */
  indexExplainedDraw(draw: ChangePosition, counter: number | undefined, explanation: ChangePosition): void;
  /**
   * Records that the entry drew or skipped slots of this epoch, starting at `first`.
   * @param isDated set by a reset that also stored its skipped slots in `dates`
   */
  indexSlot(series: Series, first: number, index: number, isDated?: true): void;
  /**
   * Records that the command moved the counter within a hole between runs, or explained some of its slots.
   * @param hole the counter after the run before it; 0 before the first run
   */
  indexInHole(series: Series, hole: number, command: ChangePosition): void;
}

/** The runs that imports added between the runs of a series' epoch. */
export interface Fills {
  /** The fills, ascending. Put them after changing them. */
  of(series: Series): Run[];
  put(series: Series, runs: Run[]): void;
  /** Records that the entry filled slots, starting at `first`. */
  index(series: Series, first: number, index: number): void;
  /** Whether an entry of this epoch drew or skipped slots starting at `first`. */
  isSlotIndexed(series: Series, first: number): boolean;
  /**
   * Like `isSlotIndexed`, but false if the index row says that the entry's skipped slots are also recorded in `dates`.
   */
  mayBeUndated(series: Series, first: number): boolean;
}

/** Is notified of every new definition version and every deleted sequence. */
export interface DefinitionListener {
  defined(definition: Definition): void;
  ended(prefix: string): void;
}
