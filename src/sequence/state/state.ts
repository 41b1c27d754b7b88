import type { Definition } from "../definition/definition.js";
import type { KeyRing } from "./api-keys.js";
import type { KeyUsage } from "./idempotency-key-usage.js";
import type { IdempotencyRecord, KeyScope } from "./idempotency-record.js";
import type { Lanes } from "./lane.js";
import type { LastBackup } from "./last-backup.js";
import type { FormerSequence, Sequence } from "./ledger.js";
import type { Reservation } from "./reservation.js";
import type { Segment, Series } from "./series.js";
import type { Settings } from "./settings.js";
import type { Pool, SlotMark } from "./slot-mark.js";

/**
 * All that apply reads and changes; synchronous. Sequences, series and the key usage are changed in
 * place and put afterwards; the state may keep them in memory as long as it likes. Nothing is put
 * by a command that is refused, save that keys whose time has passed are no longer counted.
 */
export interface SequenceState {
  /** undefined: not seeded yet. */
  settings(): Settings | undefined;
  putSettings(settings: Settings): void;

  keyRing(): KeyRing;
  putKeyRing(ring: KeyRing): void;

  sequence(prefix: string): Sequence | undefined;
  /** One whose prefix differs from this one in nothing but the case of letters. */
  sequenceInOtherCase(prefix: string): string | undefined;
  /** A sequence was founded: `sequenceInOtherCase` finds it. */
  indexLetterCase(prefix: string): void;
  /** Its definition becomes the one in force; every version stays readable. The ledger is put by itself. */
  putDefinition(sequence: Sequence): void;
  putLedger(sequence: Sequence): void;
  putClosings(sequence: Sequence): void;
  /** @throws InvariantViolation for a version that never was */
  definitionVersion(prefix: string, version: number): Definition;
  /** Deletes the sequence; every version of its definition, and what was drawn for documents and keys, stays readable. */
  endSequence(sequence: Sequence): void;
  /** The one that was ended last, of those with this prefix. */
  formerSequence(prefix: string): FormerSequence | undefined;

  series(prefix: string, period: string, scopeKey: string): Series | undefined;
  /** One that is not there yet. It goes on with the epochs of the one that an ended sequence had in its place. */
  newSeries(prefix: string, period: string, scopeKey: string): Series;
  putSeries(series: Series): void;
  /** Keeps a finished run of the series' epoch, as number `series.sealedSegments`. */
  sealSegment(series: Series, segment: Segment): void;
  /** One of those, by its number; their counters ascend. */
  sealedSegment(series: Series, ordinal: number): Segment;
  readonly fills: Fills;

  /** Of slots of the series' epoch that stand together (slots.ts), the first of them being `first`; to be put once it is changed. */
  slotMarks(series: Series, first: number): SlotMark[];
  putSlotMarks(series: Series, first: number, marks: SlotMark[]): void;
  /** Of the series' epoch; to be put once it is changed. */
  pool(series: Series): Pool;
  putPool(series: Series, pool: Pool): void;
  /** @param id the message id of the command that reserved */
  reservation(id: string): Reservation | undefined;
  putReservation(id: string, reservation: Reservation): void;

  /** A memo that has expired may or may not be there any more: apply must not care. */
  keyedDraw(scope: KeyScope): IdempotencyRecord | undefined;
  putKeyedDraw(scope: KeyScope, memo: IdempotencyRecord): void;
  readonly lanes: Lanes;
  keyUsage(): KeyUsage;
  putKeyUsage(usage: KeyUsage): void;
  documentDraw(prefix: string, documentRef: string): IdempotencyRecord | undefined;
  putDocumentDraw(prefix: string, documentRef: string, memo: IdempotencyRecord): void;

  /** The newest entry that set the cluster's time back: the times of later ones ascend. 0: none did. */
  clockSetBackAt(): number;
  putClockSetBack(index: number): void;

  putLastBackup(backup: LastBackup): void;

  /** The entry holds something that the sequence's audit trail shows. */
  indexAudit(prefix: string, index: number): void;
  /** The entry explains something about a document, whose own row tells only where it was numbered. */
  indexExplanation(prefix: string, index: number): void;
  /** The entry's first draw from this epoch of the series began with that slot. */
  indexSlot(series: Series, first: number, index: number): void;
}

/** The runs that imports added between the runs of a series' epoch. */
export interface Fills {
  /** Ascending. To be put once it is changed. */
  of(series: Series): Segment[];
  put(series: Series, runs: Segment[]): void;
  /** The entry filled slots, starting with that one. */
  index(series: Series, first: number, index: number): void;
  /** Whether an entry of this epoch drew or skipped slots, starting with that one. */
  isSlotIndexed(series: Series, first: number): boolean;
}
