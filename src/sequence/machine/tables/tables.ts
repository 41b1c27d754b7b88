import {
  StoredBackup,
  StoredFormat,
  StoredFormatChanges,
  StoredFormerSequence,
  StoredKeyedReset,
  StoredListEnd,
  StoredPrefix,
  StoredRestore,
  Segment as StoredRun,
  StoredSettings,
  StoredSinceRestore,
  StoredSlotIndex,
  StoredUnfinished,
} from "../../../generated/folio/sequence/v1/sequence.js";
import { invariant } from "../../../lib/assert.js";
import { WireWriter } from "../../../lib/protobuf-writer.js";
import { type StateStore, storedUnderKey, Table } from "../../../raft/machine.js";
import type { Definition } from "../../definition/definition.js";
import { type NumberFormat, templateOf } from "../../definition/definition-template.js";
import type { Template } from "../../definition/template/template.js";
import type { Pool } from "../../slots/pool.js";
import type { SlotMark } from "../../slots/slots.js";
import type { KeyRing } from "../../state/api-keys.js";
import { emptyKeyUsage, type IdempotencyRecord, type KeyScope, type KeyUsage } from "../../state/idempotency-record.js";
import type { FormerSequence, Sequence } from "../../state/ledger.js";
import type { Reservation } from "../../state/reservation.js";
import type { KeyedReset } from "../../state/reset-record.js";
import {
  type ListEnd,
  type NumberRange,
  newSeries,
  type Run,
  type Series,
  type SeriesRef,
} from "../../state/series.js";
import type { Settings } from "../../state/settings.js";
import type { ChangePosition } from "../../state/slot-mark.js";
import type { DefinitionListener, LastBackup, Restore, SequenceState, SinceRestore } from "../../state/state.js";
import { tenantOf } from "../../tenants.js";
import { decodeClock, encodeClock } from "../codec/clock.js";
import {
  auditKey,
  BACKUP_KEY,
  CLOCK_KEY,
  closingsKey,
  definitionKey,
  documentKey,
  endedEpochKey,
  explainedDrawKey,
  explanationKey,
  FORMAT_CHANGES_KEY,
  formerKey,
  KEY_RING_KEY,
  KEY_USAGE_KEY,
  keyedDrawKey,
  keyedResetKey,
  ledgerKey,
  leftOutKey,
  letterCaseKey,
  listEndKey,
  marksKey,
  poolKey,
  RESTORE_KEY,
  recentFormatKey,
  reservationKey,
  resetKey,
  runKey,
  SETTINGS_KEY,
  sinceRestoreKey,
  slotKey,
  suspensionKey,
  unfinishedKey,
  versionKey,
} from "../codec/row-keys.js";
import {
  decodeClosings,
  decodeIdempotencyRecord,
  decodeKeyRing,
  decodeKeyUsage,
  decodeLedger,
  decodeMarks,
  decodePool,
  decodeReservation,
  decodeSeries,
  encodeClosings,
  encodeDefinition,
  encodeIdempotencyRecord,
  encodeKeyRing,
  encodeKeyUsage,
  encodeLedger,
  encodeMarks,
  encodePool,
  encodeReservation,
  encodeSeries,
} from "../codec/rows.js";
import { LaneTable } from "./lanes.js";
import { PauseTable } from "./pauses.js";
import { RecentSlots } from "./recent-slots.js";
import { SEQUENCES_KEPT, SequenceCache, type StoredSequence } from "./sequence-cache.js";
import { DateTable, FillTable, SeriesTable } from "./series.js";
import { SharedZones } from "./zone-cache.js";

const VERSIONS_KEPT = 1000;
/** How many rows of marks are cached. Each covers about a thousand slots. */
const MARKS_KEPT = 500;
const POOLS_KEPT = 200;
/** The size of the ring buffer of recent formats. It affects stored rows, so changing it needs a new level. */
const FORMATS_KEPT = 256;
const NOTHING = new Uint8Array(0);

interface ListEndSearch {
  /** The `seriesMax` of a search that found no list end. */
  emptyWithin?: number;
}

type Rows = Pick<StateStore, "get" | "put" | "delete" | "mayHaveWatchedKeys">;

/** The cache entries of all tenants share these two objects. */
const [SUSPENDED, NOT_SUSPENDED] = [{ isSuspended: true }, { isSuspended: false }] as const;

/**
 * Implements `SequenceState` on top of a key-value store. Data that changes often, such as ledgers, series, marks,
 * pools and lanes, stays decoded in memory and becomes rows in `writeBack`. Data without such a cache, such as
 * definitions and documents, is written at once.
 */
export class SequenceTables implements SequenceState {
  readonly lanes: LaneTable;
  readonly fills: FillTable;
  readonly dates: DateTable;
  readonly pauses: PauseTable;
  readonly recentSlots = new RecentSlots();
  /**
   * By prefix: what the search for unfinished imports has found out. Storing a list end drops the sequence's entry, so
   * a search that was running then writes to an object that is no longer used.
   */
  readonly listEndSearches: Table<ListEndSearch>;
  readonly #state: Rows;
  readonly #listener: DefinitionListener | undefined;
  readonly #sequences: SequenceCache;
  readonly #series: SeriesTable;
  readonly #versions: Table<Definition>;
  readonly #marks: Table<SlotMark[]>;
  readonly #pools: Table<Pool>;
  /** Caches whether each tenant is suspended. It also caches "no", since every draw checks. */
  readonly #tenants: Table<{ readonly isSuspended: boolean }>;
  readonly #zones = new SharedZones();
  /** Reused for every row. */
  readonly #writer = new WireWriter();
  /** The prefixes for which the current command has audit records. */
  readonly #audited: string[] = [];
  #settings: Settings | undefined;
  #restore: Restore | undefined;
  /** undefined until first used. */
  #keyRing: KeyRing | undefined;
  #keyUsage: KeyUsage = emptyKeyUsage();
  #keyUsageIsDirty = false;

  /** @param sequencesKept how many sequences stay decoded in memory, each with one series */
  constructor(state: Rows, listener?: DefinitionListener, sequencesKept = SEQUENCES_KEPT) {
    this.#state = state;
    this.#listener = listener;
    this.dates = new DateTable(state);
    this.pauses = new PauseTable(state, (prefix) => this.formerSequence(prefix)?.version ?? 0);
    this.fills = new FillTable(state, this.#writer);
    this.#sequences = new SequenceCache(sequencesKept, {
      load: (prefix) => this.#loadSequence(prefix),
      store: ({ ledger, series }) => {
        state.put(ledgerKey(ledger.prefix), encodeLedger(ledger, this.#writer));
        if (series !== undefined) this.#series.store(series);
      },
    });
    this.#series = new SeriesTable(state, this.#sequences, sequencesKept, this.#writer);
    this.#versions = storedUnderKey(state, VERSIONS_KEPT, (bytes) => this.#zones.decode(bytes), encodeDefinition);
    this.#marks = storedUnderKey(state, MARKS_KEPT, decodeMarks, (marks) => encodeMarks(marks, this.#writer));
    this.#pools = storedUnderKey(state, POOLS_KEPT, decodePool, (pool) => encodePool(pool, this.#writer));
    this.#tenants = new Table({
      capacity: sequencesKept,
      load: (tenant) => (state.get(suspensionKey(tenant)) === undefined ? NOT_SUSPENDED : SUSPENDED),
      store: (tenant, { isSuspended }) =>
        isSuspended ? state.put(suspensionKey(tenant), NOTHING) : state.delete(suspensionKey(tenant)),
    });
    this.listEndSearches = new Table({ capacity: sequencesKept, load: () => ({}), store: () => undefined });
    this.lanes = new LaneTable(state, this.#writer);
    this.#loadSingletons();
  }

  /** Drops all caches after the store's content was replaced. Changes that weren't written back belonged to the old content. */
  reload(): void {
    this.#sequences.clear();
    this.#series.clear();
    this.#versions.clear();
    this.#marks.clear();
    this.#pools.clear();
    this.#tenants.clear();
    this.lanes.clear();
    this.listEndSearches.clear();
    this.fills.clear();
    this.dates.clear();
    // A command that threw may have stopped halfway.
    this.#audited.length = 0;
    this.#writer.finish();
    this.#loadSingletons();
  }

  /** Loads the singleton rows. */
  #loadSingletons(): void {
    const settings = this.#state.get(SETTINGS_KEY);
    this.#settings = settings && StoredSettings.decode(settings);
    const restore = this.#state.get(RESTORE_KEY);
    this.#restore = restore && StoredRestore.decode(restore);
    this.#keyRing = undefined;
    const usage = this.#state.get(KEY_USAGE_KEY);
    this.#keyUsage = usage === undefined ? emptyKeyUsage() : decodeKeyUsage(usage);
    this.#keyUsageIsDirty = false;
  }

  writeBack(): void {
    this.#sequences.writeBack();
    this.#series.writeBack();
    this.#marks.writeBack();
    this.#pools.writeBack();
    this.#tenants.writeBack();
    this.lanes.writeBack();
    this.fills.writeBack();
    this.dates.writeBack();
    if (!this.#keyUsageIsDirty) return;
    this.#keyUsageIsDirty = false;
    this.#state.put(KEY_USAGE_KEY, encodeKeyUsage(this.#keyUsage));
  }

  settings(): Settings | undefined {
    return this.#settings;
  }

  putSettings(settings: Settings): void {
    this.#settings = settings;
    this.#state.put(
      SETTINGS_KEY,
      StoredSettings.encode({ ...settings, zoneTransitions: [...settings.zoneTransitions] }).finish(),
    );
  }

  keyRing(): KeyRing {
    this.#keyRing ??= decodeKeyRing(this.#state.get(KEY_RING_KEY));
    return this.#keyRing;
  }

  putKeyRing(ring: KeyRing): void {
    this.#keyRing = ring;
    this.#state.put(KEY_RING_KEY, encodeKeyRing(ring));
  }

  isSuspended(tenant: string): boolean {
    return this.#tenants.get(tenant)?.isSuspended === true;
  }

  putSuspended(tenant: string, isSuspended: boolean): void {
    this.#tenants.put(tenant, isSuspended ? SUSPENDED : NOT_SUSPENDED);
  }

  sequence(prefix: string): Sequence | undefined {
    return this.#sequences.get(prefix);
  }

  sequenceInOtherCase(prefix: string): string | undefined {
    const indexed = this.#state.get(letterCaseKey(prefix));
    const lower = prefix.toLowerCase();
    // Sequences from before the index existed usually have one of these spellings.
    const others =
      tenantOf(prefix) === "" ? [prefix.toUpperCase(), lower, lower.slice(0, 1).toUpperCase() + lower.slice(1)] : [];
    if (indexed !== undefined) others.unshift(StoredPrefix.decode(indexed).prefix);
    return others.find((other) => other !== prefix && this.#sequences.get(other) !== undefined);
  }

  indexLetterCase(prefix: string): void {
    this.#state.put(letterCaseKey(prefix), StoredPrefix.encode({ prefix }, this.#writer).finish());
  }

  putDefinition(sequence: Sequence): void {
    const { definition } = sequence;
    const { prefix, version } = definition;
    const earlier = this.#state.get(definitionKey(prefix));
    if (earlier !== undefined) this.#state.put(versionKey(prefix, version - 1), earlier);
    this.#state.put(definitionKey(prefix), encodeDefinition(definition, this.#writer));
    this.#sequences.remove(prefix);
    this.#sequences.put(prefix, sequence);
    this.#listener?.defined(definition);
  }

  putLedger(sequence: Sequence): void {
    this.#sequences.put(sequence.definition.prefix, sequence);
  }

  putClosings(sequence: Sequence): void {
    const { definition, closings } = sequence;
    this.#sequences.put(definition.prefix, sequence);
    const key = closingsKey(definition.prefix);
    if (closings.length === 0) this.#state.delete(key);
    else this.#state.put(key, encodeClosings(closings, this.#writer));
  }

  formatChanges(): number {
    const bytes = this.#state.get(FORMAT_CHANGES_KEY);
    return bytes === undefined ? 0 : StoredFormatChanges.decode(bytes).count;
  }

  formatsSince(count: number): readonly NumberFormat[] | undefined {
    const length = this.formatChanges() - count;
    if (length < 0 || length > FORMATS_KEPT) return undefined;
    return Array.from({ length }, (_, offset) => {
      const bytes = this.#state.get(recentFormatKey((count + offset) % FORMATS_KEPT));
      invariant(bytes !== undefined, "a recently defined format is missing from the store");
      return StoredFormat.decode(bytes);
    });
  }

  putFormatChange(format: NumberFormat): void {
    const count = this.formatChanges();
    this.#state.put(recentFormatKey(count % FORMATS_KEPT), StoredFormat.encode(format, this.#writer).finish());
    this.#state.put(FORMAT_CHANGES_KEY, StoredFormatChanges.encode({ count: count + 1 }, this.#writer).finish());
  }

  definitionVersion(prefix: string, version: number): Definition {
    const current = this.#sequences.get(prefix)?.definition;
    if (current?.version === version) return current;
    const definition = this.#versions.get(versionKey(prefix, version));
    invariant(definition !== undefined, () => `version ${version} of ${prefix} stays readable`);
    return definition;
  }

  /** The template of any version of a definition. */
  templateOf(definition: Definition): Template {
    const current = this.#sequences.get(definition.prefix);
    return current?.definition === definition ? current.template : templateOf(definition);
  }

  deleteSequence(sequence: Sequence, firstVersion: number): void {
    const { definition, ledger, closings } = sequence;
    const { prefix, version } = definition;
    if (closings.length > 0) this.#state.delete(closingsKey(prefix));
    this.#state.put(versionKey(prefix, version), encodeDefinition(definition, this.#writer));
    const former = { version, generation: ledger.floor.generation, firstVersion };
    this.#state.put(formerKey(prefix), StoredFormerSequence.encode(former, this.#writer).finish());
    this.#state.delete(definitionKey(prefix));
    this.#state.delete(ledgerKey(prefix));
    this.#sequences.remove(prefix);
    this.#series.setApart(sequence);
    this.#listener?.ended(prefix);
  }

  formerSequence(prefix: string): FormerSequence | undefined {
    const bytes = this.#state.get(formerKey(prefix));
    return bytes && StoredFormerSequence.decode(bytes);
  }

  series(prefix: string, period: string, scopeKey: string): Series | undefined {
    const sequence = this.#sequences.get(prefix);
    // A sequence that is about to be created has no series yet, whatever a deleted one left behind.
    if (sequence === undefined) return undefined;
    const series = this.#series.get(sequence, { prefix, period, scopeKey });
    return series === undefined || series.floorGeneration < sequence.ledger.firstGeneration ? undefined : series;
  }

  storedSeries(prefix: string, period: string, scopeKey: string): Series | undefined {
    return this.#series.get(this.#sequences.get(prefix), { prefix, period, scopeKey });
  }

  newSeries(prefix: string, period: string, scopeKey: string): Series {
    const former = this.storedSeries(prefix, period, scopeKey);
    if (former?.run !== undefined) this.sealRun(former, former.run);
    const series = newSeries(prefix, period, scopeKey, former === undefined ? 0 : former.epoch + 1);
    series.listEnd = this.listEnd(series);
    if (this.storedListEnd(series) !== undefined) this.#state.delete(listEndKey(series));
    if (this.#restore !== undefined) series.deferredSkip = this.pauses.takeDeferredSkip(series);
    return series;
  }

  listEnd(series: SeriesRef): ListEnd | undefined {
    const sequence = this.#sequences.get(series.prefix);
    const bytes = sequence && this.#state.get(listEndKey(series));
    const stored = bytes && StoredListEnd.decode(bytes);
    return stored?.generation === sequence?.ledger.firstGeneration ? stored?.end : undefined;
  }

  storedListEnd(series: SeriesRef): ListEnd | undefined {
    const bytes = this.#state.get(listEndKey(series));
    return bytes && StoredListEnd.decode(bytes).end;
  }

  putListEnd(series: SeriesRef, end: ListEnd | undefined): void {
    const generation = this.#sequences.get(series.prefix)?.ledger.firstGeneration;
    invariant(generation !== undefined, "a list's end must belong to a sequence");
    this.listEndSearches.remove(series.prefix);
    if (end === undefined) this.#state.delete(listEndKey(series));
    else this.#state.put(listEndKey(series), StoredListEnd.encode({ end, generation }, this.#writer).finish());
  }

  indexUnfinished(series: SeriesRef, isUnfinished: boolean): void {
    if (isUnfinished) this.#state.put(unfinishedKey(series), StoredUnfinished.encode(series, this.#writer).finish());
    else this.#state.delete(unfinishedKey(series));
  }

  wasLeftOut(series: Series, range: NumberRange, documentRef: string): boolean {
    return this.#state.get(leftOutKey(series, range, documentRef)) !== undefined;
  }

  putLeftOut(series: Series, range: NumberRange, documentRef: string): void {
    this.#state.put(leftOutKey(series, range, documentRef), NOTHING);
  }

  putSeries(series: Series): void {
    if (series.listEnd !== undefined) this.listEndSearches.remove(series.prefix);
    if (series.hasEnded) this.#state.put(endedEpochKey(series, series.epoch), encodeSeries(series, this.#writer));
    else this.#series.put(series);
  }

  validEpoch(series: Series, epoch: number): Series | undefined {
    if (epoch === series.epoch) return series;
    if (epoch > series.epoch || epoch < series.epoch - series.keptEpochs) return undefined;
    const bytes = this.#state.get(endedEpochKey(series, epoch));
    invariant(bytes !== undefined, () => `epoch ${epoch} of ${series.prefix} stays readable`);
    return { ...decodeSeries(series, bytes), hasEnded: true };
  }

  sealRun(series: Series, run: Run): void {
    this.#state.put(runKey(series), StoredRun.encode(run).finish());
  }

  sealedRun(series: Series, ordinal: number): Run {
    const bytes = this.#state.get(runKey({ ...series, sealedRuns: ordinal }));
    invariant(bytes !== undefined, () => `run ${ordinal} of ${series.prefix} stays readable`);
    return StoredRun.decode(bytes);
  }

  slotMarks(series: Series, first: number): SlotMark[] {
    return this.#marks.get(marksKey(series, first)) ?? [];
  }

  putSlotMarks(series: Series, first: number, marks: SlotMark[]): void {
    this.#marks.put(marksKey(series, first), marks);
  }

  pool(series: Series): Pool {
    return this.#pools.get(poolKey(series)) ?? { ranges: [], earliest: undefined };
  }

  putPool(series: Series, pool: Pool): void {
    this.#pools.put(poolKey(series), pool);
  }

  reservation(id: string): Reservation | undefined {
    const bytes = this.#state.get(reservationKey(id));
    return bytes && decodeReservation(bytes);
  }

  putReservation(id: string, reservation: Reservation): void {
    this.#state.put(reservationKey(id), encodeReservation(reservation, this.#writer));
  }

  keyedDraw(scope: KeyScope): IdempotencyRecord | undefined {
    const bytes = this.#state.get(keyedDrawKey(scope));
    return bytes && decodeIdempotencyRecord(bytes);
  }

  putKeyedDraw(scope: KeyScope, record: IdempotencyRecord): void {
    this.#state.put(keyedDrawKey(scope), encodeIdempotencyRecord(record, this.#writer));
  }

  keyedReset(prefix: string, key: string): KeyedReset | undefined {
    const bytes = this.#state.get(keyedResetKey(prefix, key));
    return bytes && StoredKeyedReset.decode(bytes);
  }

  putKeyedReset(prefix: string, key: string, reset: KeyedReset): void {
    this.#state.put(keyedResetKey(prefix, key), StoredKeyedReset.encode(reset).finish());
  }

  keyUsage(): KeyUsage {
    return this.#keyUsage;
  }

  putKeyUsage(usage: KeyUsage): void {
    this.#keyUsage = usage;
    this.#keyUsageIsDirty = true;
  }

  documentDraw(prefix: string, documentRef: string): IdempotencyRecord | undefined {
    const bytes = this.#state.get(documentKey(prefix, documentRef));
    return bytes && decodeIdempotencyRecord(bytes);
  }

  mayHaveCapitalUuids(): boolean {
    // filtered-keys.ts has the store watch for them.
    return this.#state.mayHaveWatchedKeys ?? true;
  }

  putDocumentDraw(prefix: string, documentRef: string, record: IdempotencyRecord): void {
    this.#state.put(documentKey(prefix, documentRef), encodeIdempotencyRecord(record, this.#writer));
  }

  clockSetBackAt(): number {
    const bytes = this.#state.get(CLOCK_KEY);
    return bytes === undefined ? 0 : decodeClock(bytes);
  }

  putClockSetBack(setBackIndex: number): void {
    this.#state.put(CLOCK_KEY, encodeClock(setBackIndex));
  }

  lastBackup(): LastBackup | undefined {
    const bytes = this.#state.get(BACKUP_KEY);
    return bytes && StoredBackup.decode(bytes);
  }

  restore(): Restore | undefined {
    return this.#restore;
  }

  putRestore(restore: Restore): void {
    this.#restore = restore;
    const skips = restore.skips.map((skip) => ({ ...skip, lost: [...skip.lost] }));
    const stored = { ...restore, predecessors: [...restore.predecessors], skips, ends: [...restore.ends] };
    this.#state.put(RESTORE_KEY, StoredRestore.encode({ ...stored, pause: restore.pause }).finish());
  }

  sinceRestore(series: SeriesRef): SinceRestore | undefined {
    const bytes = this.#state.get(sinceRestoreKey(series));
    return bytes && StoredSinceRestore.decode(bytes);
  }

  putSinceRestore(series: SeriesRef, value: SinceRestore): void {
    const stored = { ...value, skipPoints: [...value.skipPoints] };
    this.#state.put(sinceRestoreKey(series), StoredSinceRestore.encode(stored).finish());
  }

  putLastBackup(backup: LastBackup): void {
    this.#state.put(BACKUP_KEY, StoredBackup.encode(backup, this.#writer).finish());
  }

  indexAudit(prefix: string): void {
    this.#audited.push(prefix);
  }

  /**
   * Indexes the audit records of the command that was just applied, with an empty row for each of its sequences.
   * @param linked a prefix to leave out, because `AuditChain` writes that row itself, with the chain's hash in it
   */
  endCommand(index: number, linked: string | undefined): void {
    for (const prefix of this.#audited) {
      if (prefix !== linked) this.#state.put(auditKey(prefix, index), NOTHING);
    }
    this.#audited.length = 0;
  }

  indexExplanation(prefix: string, index: number): void {
    this.#state.put(explanationKey(prefix, index), NOTHING);
  }

  indexExplainedDraw(draw: ChangePosition, counter: number | undefined, explanation: ChangePosition): void {
    this.#state.put(explainedDrawKey(draw, counter, explanation), NOTHING);
  }

  indexSlot(series: Series, first: number, index: number, isDated?: true): void {
    this.recentSlots.add(series, first, index);
    this.#state.put(slotKey(series, first), StoredSlotIndex.encode({ index, isDated }, this.#writer).finish());
  }

  indexInHole(series: Series, hole: number, { index, ordinal }: ChangePosition): void {
    this.#state.put(resetKey(series, hole, index, ordinal), new Uint8Array(0));
  }

  #loadSequence(prefix: string): StoredSequence | undefined {
    const definitionBytes = this.#state.get(definitionKey(prefix));
    const ledgerBytes = this.#state.get(ledgerKey(prefix));
    invariant(
      (definitionBytes === undefined) === (ledgerBytes === undefined),
      "a definition and its ledger must be stored together",
    );
    if (definitionBytes === undefined || ledgerBytes === undefined) return undefined;
    const definition = this.#zones.decode(definitionBytes);
    const closings = decodeClosings(this.#state.get(closingsKey(prefix)));
    const ledger = decodeLedger(prefix, ledgerBytes);
    return { definition, ledger, closings, series: undefined };
  }
}
