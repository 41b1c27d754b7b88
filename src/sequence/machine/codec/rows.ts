import { BinaryReader, type BinaryWriter } from "@bufbuild/protobuf/wire";
import {
  StoredClosings,
  StoredDefinition,
  StoredKeyRing,
  StoredKeyUsage,
  StoredLedger,
  StoredMarks,
  StoredMemo,
  StoredPool,
  StoredReservation,
  StoredSeries,
} from "../../../generated/folio/sequence/v1/sequence.js";
import { invariant } from "../../../lib/assert.js";
import type { StateRow } from "../../../raft/machine.js";
import type { Closing } from "../../definition/closed-periods.js";
import { DEFINITION_SETTINGS, type Definition, hasKnownWords } from "../../definition/definition.js";
import type { NumberFormat } from "../../definition/definition-template.js";
import { EMPTY_SCOPE, presentScope } from "../../definition/template/template.js";
import type { Pool } from "../../slots/pool.js";
import type { SlotMark } from "../../slots/slots.js";
import { KeyRing, NO_LIMITS } from "../../state/api-keys.js";
import type { IdempotencyRecord, KeyUsage, LaneTurn } from "../../state/idempotency-record.js";
import { type Ledger, NO_CLOSINGS, NO_PAST_FORMS, NOTHING_CARRIED, sharedFloor } from "../../state/ledger.js";
import type { Reservation } from "../../state/reservation.js";
import { type DayCount, NO_DAYS, type Series, type SeriesRef } from "../../state/series.js";
import { MARKED_STATES } from "../../state/slot-states.js";
import { seriesKey } from "./row-keys.js";

// Encodes and decodes the domain's rows. A `writer` is left empty for reuse, since a new one costs more than the row.

/** These settings are omitted at their default, so that rows from before they existed stay identical. */
const ABSENT_IF_INITIAL = ["fiscalYearStartDay", "daysAhead", "daysBack", "suppressedSeconds"] as const;

export function encodeDefinition(definition: Definition, writer?: BinaryWriter): Uint8Array {
  const stored: StoredDefinition = {
    ...definition,
    zoneTransitions: [...definition.zoneTransitions],
    ranges: [...definition.ranges],
  };
  for (const name of ABSENT_IF_INITIAL) {
    if (stored[name] === DEFINITION_SETTINGS[name].initial) stored[name] = undefined;
  }
  return StoredDefinition.encode(stored, writer).finish();
}

export function decodeDefinition(bytes: Uint8Array): Definition {
  // Completed in place: spreading this many fields takes ten times as long as decoding them.
  const stored = StoredDefinition.decode(bytes);
  for (const name of ABSENT_IF_INITIAL) stored[name] ??= DEFINITION_SETTINGS[name].initial;
  const whole = stored as StoredDefinition & Record<(typeof ABSENT_IF_INITIAL)[number], number>;
  invariant(hasKnownWords(whole), "a stored definition has an unknown enum value");
  return whole;
}

/** Decodes only the format. The rest of a definition may hold hundreds of zone transitions. */
export function decodeFormat(bytes: Uint8Array): NumberFormat {
  const format = { prefix: "", template: "", padding: 0, separator: "" };
  const reader = new BinaryReader(bytes);
  while (reader.pos < reader.len) {
    const [field] = reader.tag();
    // Fields are encoded in the order of their numbers.
    if (field === 1) format.prefix = reader.string();
    else if (field === 2) format.template = reader.string();
    else if (field === 3) format.padding = reader.uint32();
    else if (field === 4) format.separator = reader.string();
    else break;
  }
  return format;
}

export function encodeLedger(ledger: Ledger, writer?: BinaryWriter): Uint8Array {
  // The cast is safe, because encoding doesn't modify it.
  return StoredLedger.encode(ledger as Ledger & StoredLedger, writer).finish();
}

export function decodeLedger(prefix: string, bytes: Uint8Array): Ledger {
  const stored = StoredLedger.decode(bytes);
  const { form, floor, lastUse } = stored;
  invariant(
    form !== undefined && floor !== undefined,
    "a stored ledger row lacks the required field `form` or `floor`",
  );
  return {
    prefix,
    issued: stored.issued,
    lastGenerated: stored.lastGenerated,
    highest: stored.highest,
    latestDay: stored.latestDay,
    form,
    pastForms: stored.pastForms.length === 0 ? NO_PAST_FORMS : stored.pastForms,
    floor: sharedFloor(floor),
    auditedIndex: stored.auditedIndex,
    firstGeneration: stored.firstGeneration,
    hasEqualTexts: stored.hasEqualTexts,
    createdIndex: stored.createdIndex,
    overlapAllowedIndex: stored.overlapAllowedIndex,
    resetIndex: stored.resetIndex,
    resetVersion: stored.resetVersion,
    carried: stored.carried.length === 0 ? NOTHING_CARRIED : stored.carried,
    lastUse: lastUse?.floor && { ...lastUse, floor: lastUse.floor },
    unskipped: stored.unskipped,
    atRestore: stored.atRestore,
    completeIndex: stored.completeIndex,
    takeoverDay: stored.takeoverDay,
  };
}

export function encodeClosings(closings: readonly Closing[], writer?: BinaryWriter): Uint8Array {
  const stored = closings.map(({ first, last, mode }) => ({ first, last, hard: mode === "hard" }));
  return StoredClosings.encode({ closings: stored }, writer).finish();
}

export function decodeClosings(bytes: Uint8Array | undefined): readonly Closing[] {
  if (bytes === undefined) return NO_CLOSINGS;
  const { closings } = StoredClosings.decode(bytes);
  return closings.map(({ first, last, hard }) => ({ first, last, mode: hard ? "hard" : "soft" }));
}

export function encodeSeries(series: Series, writer?: BinaryWriter): Uint8Array {
  // Field by field: spreading takes longer than encoding 62 dates. The type makes sure that none is forgotten.
  const stored: Required<StoredSeries> = {
    epoch: series.epoch,
    current: series.current,
    guard: series.guard,
    issued: series.issued,
    lastGenerated: series.lastGenerated,
    floorGeneration: series.floorGeneration,
    lastIndex: series.lastIndex,
    scopeKey: series.scopeKey,
    pooled: series.pooled,
    gaps: series.gaps,
    endedIndex: series.endedIndex,
    lastDay: series.lastDay,
    takenUntil: series.takenUntil,
    hasFills: series.hasFills,
    wasRestored: series.wasRestored,
    keptEpochs: series.keptEpochs,
    lastVersion: series.lastVersion,
    recentDays: series.recentDays as DayCount[],
    forcedEpoch: series.forcedEpoch,
    firstAfterRestore: series.firstAfterRestore,
    restoredIndex: series.restoredIndex,
    listEnd: series.listEnd,
    loweredVersion: series.loweredVersion,
    resetBeforeSkip: series.resetBeforeSkip,
    deferredSkip: series.deferredSkip,
    // The stored schema keeps older names for these three fields.
    segment: series.run,
    sealedSegments: series.sealedRuns,
    hasEqualText: series.hasPassedSpellings,
  };
  return StoredSeries.encode(stored, writer).finish();
}

export function decodeSeries(key: SeriesRef, bytes: Uint8Array): Series {
  return toSeries(key, StoredSeries.decode(bytes));
}

function toSeries(key: SeriesRef, stored: StoredSeries): Series {
  // Field by field, in the order of `newSeries`: spreading takes twenty times as long.
  return {
    prefix: key.prefix,
    period: key.period,
    scopeKey: key.scopeKey,
    epoch: stored.epoch,
    keptEpochs: stored.keptEpochs,
    forcedEpoch: stored.forcedEpoch,
    lastVersion: stored.lastVersion,
    current: stored.current,
    guard: stored.guard,
    run: stored.segment,
    sealedRuns: stored.sealedSegments,
    issued: stored.issued,
    lastGenerated: stored.lastGenerated,
    lastDay: stored.lastDay,
    recentDays: stored.recentDays.length === 0 ? NO_DAYS : stored.recentDays,
    floorGeneration: stored.floorGeneration,
    hasPassedSpellings: stored.hasEqualText,
    lastIndex: stored.lastIndex,
    pooled: stored.pooled,
    gaps: stored.gaps,
    endedIndex: stored.endedIndex,
    takenUntil: stored.takenUntil,
    hasFills: stored.hasFills,
    wasRestored: stored.wasRestored,
    firstAfterRestore: stored.firstAfterRestore,
    restoredIndex: stored.restoredIndex,
    listEnd: stored.listEnd,
    loweredVersion: stored.loweredVersion,
    resetBeforeSkip: stored.resetBeforeSkip,
    deferredSkip: stored.deferredSkip,
  };
}

/** Decodes a series row. The scope key comes from the value, since the row's key may hold only its hash. */
export function seriesOfRow({ key, value }: StateRow): Series {
  const [, , prefix = "", period = ""] = key.split("/");
  const stored = StoredSeries.decode(value);
  const series = toSeries({ prefix, period, scopeKey: stored.scopeKey }, stored);
  invariant(seriesKey(series) === key, () => `the series stored in row ${key} doesn't match the row's key`);
  return series;
}

export function encodeIdempotencyRecord(
  record: IdempotencyRecord,
  writer?: BinaryWriter,
  newest?: LaneTurn,
): Uint8Array {
  const { fingerprint, expiresAt, definitionVersion, epoch, place, confirmedIndex = 0, call = "" } = record;
  const { index, ordinal, time } = place;
  const ranges = [...record.ranges];
  return StoredMemo.encode(
    { fingerprint, expiresAt, index, ordinal, time, definitionVersion, epoch, ranges, confirmedIndex, call, newest },
    writer,
  ).finish();
}

export function decodeIdempotencyRecord(bytes: Uint8Array): IdempotencyRecord {
  const { index, ordinal, time, confirmedIndex, call, newest: _ofLane, ...record } = StoredMemo.decode(bytes);
  const placed = { ...record, expiresAt: record.expiresAt, place: { index, ordinal, time } };
  const read = call === "" ? placed : { ...placed, call };
  return confirmedIndex === 0 ? read : { ...read, confirmedIndex };
}

export function encodeKeyRing({ holders, isClosed }: KeyRing): Uint8Array {
  const stored = holders.map(({ limits, formerNames, keys, ...holder }) => ({
    ...holder,
    limits: { ...limits, prefixes: [...limits.prefixes], sites: [...limits.sites] },
    formerNames: [...formerNames],
    keys: [...keys],
  }));
  return StoredKeyRing.encode({ holders: stored, isClosed }).finish();
}

export function decodeKeyRing(bytes: Uint8Array | undefined): KeyRing {
  if (bytes === undefined) return new KeyRing([], false);
  const { holders, isClosed } = StoredKeyRing.decode(bytes);
  const read = holders.map(({ limits = NO_LIMITS, ...holder }) => ({ ...holder, limits }));
  return new KeyRing(read, isClosed);
}

export function encodeKeyUsage({ buckets, hour, olderKeysEnd, lanelessKeysEnd }: KeyUsage): Uint8Array {
  const sorted = [...buckets].sort(([a], [b]) => a - b);
  return StoredKeyUsage.encode({
    hours: sorted.map(([bucket]) => bucket),
    counts: sorted.map(([, count]) => count),
    hour,
    olderKeysEnd,
    lanelessKeysEnd,
  }).finish();
}

export function decodeKeyUsage(bytes: Uint8Array): KeyUsage {
  const { hours, counts, hour, olderKeysEnd, lanelessKeysEnd } = StoredKeyUsage.decode(bytes);
  const buckets = new Map<number, number>();
  let total = 0;
  for (const [index, bucket] of hours.entries()) {
    const count = counts[index];
    invariant(count !== undefined, "stored API key usage must have a count for every hour");
    buckets.set(bucket, count);
    total += count;
  }
  return { buckets, total, hour, olderKeysEnd, lanelessKeysEnd };
}

// Marks, pools and reservations.

export function encodeMarks(marks: readonly SlotMark[], writer?: BinaryWriter): Uint8Array {
  const stored = marks.map(({ first, last, state, drawnBy, change, freeAt }) => ({
    first,
    last,
    state: MARKED_STATES.indexOf(state),
    // The stored schema calls the position of a slot's latest draw its "life".
    lifeIndex: drawnBy.index,
    lifeOrdinal: drawnBy.ordinal,
    ...change,
    freeAt,
  }));
  return StoredMarks.encode({ marks: stored, step: marks[0]?.step ?? 0 }, writer).finish();
}

export function decodeMarks(bytes: Uint8Array): SlotMark[] {
  const { marks, step } = StoredMarks.decode(bytes);
  return marks.map(({ first, last, state: place, lifeIndex, lifeOrdinal, index, ordinal, freeAt }) => {
    const state = MARKED_STATES[place];
    invariant(state !== undefined, () => `unknown slot state ${place}`);
    const drawnBy = { index: lifeIndex, ordinal: lifeOrdinal };
    return { first, last, step, state, drawnBy, change: { index, ordinal }, freeAt };
  });
}

export function encodePool({ ranges }: Pool, writer?: BinaryWriter): Uint8Array {
  return StoredPool.encode({ ranges }, writer).finish();
}

export function decodePool(bytes: Uint8Array): Pool {
  return { ranges: StoredPool.decode(bytes).ranges, earliest: undefined };
}

export function encodeReservation(reservation: Reservation, writer?: BinaryWriter): Uint8Array {
  const { scope, drawn, settled } = reservation;
  const stored = {
    ...reservation,
    scope: presentScope(scope),
    drawn: drawn && { ...drawn, ...drawn.place, ranges: [...drawn.ranges] },
    settled: settled && { ...settled, confirmed: settled.outcome === "confirmed", ranges: [...settled.ranges] },
  };
  return StoredReservation.encode(stored, writer).finish();
}

export function decodeReservation(bytes: Uint8Array): Reservation {
  const { scope = EMPTY_SCOPE, decomposed, drawn, settled, ...stored } = StoredReservation.decode(bytes);
  return {
    ...stored,
    scope,
    decomposed,
    drawn: drawn && numbersOf(drawn),
    settled: settled && {
      outcome: settled.confirmed ? "confirmed" : "released",
      ranges: settled.ranges,
      documentRef: settled.documentRef,
    },
  };
}

function numbersOf({ index, ordinal, ...drawn }: NonNullable<StoredReservation["drawn"]>): Reservation["drawn"] {
  return { ...drawn, place: { index, ordinal } };
}
