import type { Definition } from "../definition/definition.js";
import type { NumberFormat } from "../definition/definition-template.js";
import type { KeyRing } from "./api-keys.js";
import type { IdempotencyRecord, KeyScope, KeyUsage, Lanes } from "./idempotency-record.js";
import type { FormerSequence, Sequence } from "./ledger.js";
import type { Reservation } from "./reservation.js";
import type { ListEnd, NumberRange, Run, Series } from "./series.js";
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

/** What the restores and recoveries of this cluster left behind. */
export interface Restore {
  /** Of the last one, in ms since the epoch. */
  readonly time: number;
  /** The ids of the clusters that this one continues. */
  readonly predecessors: readonly string[];
  /** One for each restore, newest first; empty once the skipping was ended. */
  readonly skips: readonly RestoreSkip[];
  /** The histories whose numbers were restored or skipped, newest restore first. Empty below level 10. */
  readonly ends: readonly HistoryEnd[];
}

/** Where a cluster's history ended when a restore saw it. */
export interface HistoryEnd {
  readonly clusterId: string;
  readonly index: number;
  /** The start of the hash of that log entry, in hex. */
  readonly entryHash: string;
}

/** One restore's safety distance and lost counters, which a series skips at its next draw. */
export interface RestoreSkip {
  /** The restore's first entry. Series that were advanced since then have nothing left to skip. */
  readonly since: number;
  /** In slots. */
  readonly distance: number;
  /** The highest counters that some sequences are known to have used in the lost data. The distance starts after them. */
  readonly lost: readonly LostCounter[];
}

/** What happened to a series since a restore, while the cluster was skipping. */
export interface SinceRestore {
  /** The entry that wrote it. */
  readonly index: number;
  /** The counters from which it skips the safety distance again (draws/skip-points.ts). Ascending, at most one per range. */
  readonly skipPoints: readonly number[];
  /** An entry that imported into it; 0 if none did. */
  readonly importedIndex: number;
}

export interface LostCounter {
  readonly prefix: string;
  readonly counter: number;
}

/**
 * Everything that apply reads and changes, synchronously. Sequences, series and the key usage are changed in place and
 * then put; the state may cache them for as long as it likes. A rejected command puts nothing, except that it may stop
 * counting expired keys.
 */
export interface SequenceState {
  /** undefined: not seeded yet. */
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
  /** The formats that were set after that count; undefined if they are too many to remember. */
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
  /** The list's end in a series that doesn't exist yet. `newSeries` moves it into the series. */
  listEnd(series: Pick<Series, "prefix" | "period" | "scopeKey">): ListEnd | undefined;
  /** Like `listEnd`, but also finds what a deleted sequence left behind. */
  storedListEnd(series: Pick<Series, "prefix" | "period" | "scopeKey">): ListEnd | undefined;
  putListEnd(series: Pick<Series, "prefix" | "period" | "scopeKey">, end: ListEnd | undefined): void;
  /** Adds the series to the index of unfinished imports, or removes it. */
  indexUnfinished(series: Pick<Series, "prefix" | "period" | "scopeKey">, isUnfinished: boolean): void;
  /** Whether these numbers were imported without this document, because it had drawn another one. */
  wasLeftOut(series: Series, range: NumberRange, documentRef: string): boolean;
  putLeftOut(series: Series, range: NumberRange, documentRef: string): void;
  /** An epoch of the series whose numbers are still valid: the current one, or one that a new series ended. */
  validEpoch(series: Series, epoch: number): Series | undefined;
  /** Stores a finished run of the series' epoch, as number `series.sealedRuns`. */
  sealRun(series: Series, run: Run): void;
  /** A finished run by its number. Their counters ascend. */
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

  /** An expired record may or may not have been swept: apply must not depend on that. */
  keyedDraw(scope: KeyScope): IdempotencyRecord | undefined;
  putKeyedDraw(scope: KeyScope, record: IdempotencyRecord): void;
  readonly lanes: Lanes;
  keyUsage(): KeyUsage;
  putKeyUsage(usage: KeyUsage): void;
  documentDraw(prefix: string, documentRef: string): IdempotencyRecord | undefined;
  /** If false, `documentDraw` finds no UUID in capitals. Nodes differ in this, so it may only save a lookup. */
  mayHaveCapitalUuids(): boolean;
  putDocumentDraw(prefix: string, documentRef: string, record: IdempotencyRecord): void;

  /** The newest entry that set the cluster's time back, or 0. The times of later entries ascend. */
  clockSetBackAt(): number;
  putClockSetBack(index: number): void;

  putLastBackup(backup: LastBackup): void;

  /** undefined if the cluster was never restored. */
  restore(): Restore | undefined;
  putRestore(restore: Restore): void;
  /** May be outdated: read it through draws/since-restore.ts. */
  sinceRestore(series: Pick<Series, "prefix" | "period" | "scopeKey">): SinceRestore | undefined;
  putSinceRestore(series: Pick<Series, "prefix" | "period" | "scopeKey">, value: SinceRestore): void;

  /** Indexes the entry in the sequence's audit trail. */
  indexAudit(prefix: string, index: number): void;
  /** Indexes an explanation of a document. The document's own row only names the entry that numbered it. */
  indexExplanation(prefix: string, index: number): void;
  /** Indexes an explanation by the draw that it is about. @param counter undefined: all numbers of that draw */
  indexExplainedDraw(draw: ChangePosition, counter: number | undefined, explanation: ChangePosition): void;
  /** Records that the entry drew or skipped slots of this epoch, starting at `first`. */
  indexSlot(series: Series, first: number, index: number, isDated?: true): void;
  /** Records that the command moved the counter within the hole after the series' last run. */
  indexReset(series: Series, command: ChangePosition): void;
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
  /** Like `isSlotIndexed`, but false if `dates` is known to have what that entry skipped. */
  mayBeUndated(series: Series, first: number): boolean;
}

/** Is notified of every new definition version and every deleted sequence. */
export interface DefinitionListener {
  defined(definition: Definition): void;
  ended(prefix: string): void;
}
