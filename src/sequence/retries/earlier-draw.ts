import { invariant } from "../../lib/assert.js";
import type { Message } from "../../lib/messages.js";
import type { CommandPlace } from "../apply-context.js";
import { isEqualScope } from "../compat/spellings.js";
import { periodOf } from "../definition/period.js";
import { EMPTY_SCOPE, type ScopeValues } from "../definition/template/template.js";
import { dateOf } from "../draws/select-series.js";
import { numberRenderer } from "../format/render.js";
import { phrase, type Refused, refused } from "../refusal.js";
import { FIRST_DRAW, isSamePosition, stateOf, stretchesOf } from "../slots/slots.js";
import type { Draw, Drawn } from "../state/draw-request.js";
import { type IdempotencyRecord, messageIdOf } from "../state/idempotency-record.js";
import type { NormalForms } from "../state/normalize.js";
import type { NumberRange, Series } from "../state/series.js";
import { scopeKeyOf } from "../state/series-identity.js";
import type { SlotMark } from "../state/slot-mark.js";
import type { SequenceState } from "../state/state.js";

const ENDED_SHOWN_MAX = 5;

/** The fields that identify a draw's document and scope. */
export type DocumentAndScope = Pick<Draw, "prefix" | "documentRef" | "scope"> & NormalForms;

/**
 * An earlier draw, found by key, lane or document. `request` always comes from the request that drew the numbers, never
 * from a retry.
 */
export interface EarlierDraw {
  readonly record: IdempotencyRecord;
  readonly request: Pick<RequestFields, "scope" | "documentDate">;
  /** Given for a reservation: numbers that have expired by this steady time no longer belong to it. */
  readonly heldAt?: number | undefined;
}

export function toEarlierDraw(record: IdempotencyRecord): EarlierDraw {
  return { record, request: parseFingerprint(record.fingerprint) };
}

/** Rebuilds the earlier draw's result, byte for byte. */
export function replay(state: SequenceState, draw: Pick<Draw, "prefix" | "count">, earlier: EarlierDraw): Drawn {
  const { record, request } = earlier;
  const { definition, date, period } = locateDraw(state, draw.prefix, earlier);
  return {
    kind: "drawn",
    prefix: draw.prefix,
    definition,
    period,
    epoch: record.epoch,
    date,
    scope: request.scope,
    ranges: record.ranges,
    count: draw.count,
    time: record.place.time,
    messageId: messageIdOf(record.place),
    replayed: true,
    created: false,
  };
}

/**
 * Whether none of the draw's numbers belong to it any more, so that a retry must draw again. That is the case if its
 * sequence was deleted and created again, if a forced reset ended its epoch, or if all its numbers were released or
 * voided.
 */
export function isForgotten(state: SequenceState, draw: DocumentAndScope, earlier: EarlierDraw): boolean {
  const { record, request } = earlier;
  const { prefix } = draw;
  const former = state.formerSequence(prefix);
  if (former !== undefined && record.definitionVersion <= former.version) {
    const isCheckable = former.firstVersion > 0 && record.definitionVersion >= former.firstVersion;
    if (state.sequence(prefix) !== undefined || !isCheckable) return true;
  }
  const { definition, period } = locateDraw(state, prefix, earlier);
  // A reset applies to the series of the normalized scope, whichever spelling drew the numbers.
  const scope = isEqualScope(request.scope, draw) ? draw.scope : request.scope;
  const series = findSeries(state, prefix, period, scopeKeyOf(definition.scope, scope));
  if (series !== undefined && series.epoch - series.keptEpochs > record.epoch) return true;
  return endedNumbers(state, prefix, earlier)?.isAll === true;
}

/** Rejects an attempt to replay a batch that has lost some of its numbers: fewer numbers wouldn't match the request. */
export function partlyEndedRefusal(
  state: SequenceState,
  prefix: string,
  earlier: EarlierDraw,
  field: "idempotencyKey" | "documentRef",
): Refused | undefined {
  const ended = endedNumbers(state, prefix, earlier);
  if (ended === undefined) return undefined;
  const texts = ended.shown.map((range) => rangeText(state, prefix, earlier, range));
  const numbers = texts.length === ENDED_SHOWN_MAX ? phrase("andOthers", { numbers: texts }) : texts;
  return refused("CONFLICT", field, "partlyEnded", { numbers });
}

/** Formats a range of the draw's numbers for a message. */
export function rangeText(
  state: SequenceState,
  prefix: string,
  earlier: EarlierDraw,
  { first, last }: NumberRange,
): string | Message {
  const { definition, date } = locateDraw(state, prefix, earlier);
  const render = numberRenderer(definition, date, earlier.request.scope);
  return first === last ? render(first) : phrase("range", { first: render(first), last: render(last) });
}

function locateDraw(state: SequenceState, prefix: string, { record, request }: EarlierDraw) {
  const definition = state.definitionVersion(prefix, record.definitionVersion);
  const date = dateOf(definition, request.documentDate, record.place.time);
  invariant(date !== undefined, "a successful draw must have a date");
  return { definition, date, period: periodOf(date, definition) };
}

/**
 * Also finds the series of a deleted sequence. The exception is one deleted before level 7,
 * which is recognized by a `firstVersion` of 0.
 */
function findSeries(state: SequenceState, prefix: string, period: string, scopeKey: string): Series | undefined {
  if (state.sequence(prefix) !== undefined) return state.series(prefix, period, scopeKey);
  return state.formerSequence(prefix)?.firstVersion ? state.storedSeries(prefix, period, scopeKey) : undefined;
}

interface Ended {
  readonly isAll: boolean;
  /** The first few ranges, for a message. */
  readonly shown: readonly NumberRange[];
}

/** Numbers of an earlier draw that no longer belong to it; undefined if there are none. */
function endedNumbers(state: SequenceState, prefix: string, earlier: EarlierDraw): Ended | undefined {
  const { record, request } = earlier;
  const { definition, period } = locateDraw(state, prefix, earlier);
  const newest = findSeries(state, prefix, period, scopeKeyOf(definition.scope, request.scope));
  const series = newest && state.validEpoch(newest, record.epoch);
  if (series === undefined) return undefined;
  // Fast path: `endedIndex` is the series' last release or void. If that came before the draw, the draw still has all
  // its numbers. This doesn't work for a reservation, which can expire without any command.
  if (earlier.heldAt === undefined && series.endedIndex < record.place.index) return undefined;
  const shown: NumberRange[] = [];
  let isAll = true;
  for (const range of record.ranges) {
    for (const { first, last, mark } of stretchesOf(state, series, { ...range, step: definition.step })) {
      if (stillBelongs(mark, earlier)) isAll = false;
      else if (shown.length < ENDED_SHOWN_MAX) shown.push({ first, last });
      if (!isAll && shown.length === ENDED_SHOWN_MAX) return { isAll, shown };
    }
  }
  return shown.length === 0 ? undefined : { isAll, shown };
}

/** Whether the slot still belongs to the draw. */
function stillBelongs(mark: SlotMark | undefined, { record, heldAt }: EarlierDraw): boolean {
  if (mark === undefined) return true;
  const status = heldAt === undefined ? mark.state : stateOf(mark, heldAt);
  if (status === "released" || status === "void") return false;
  return isSamePosition(mark.drawnBy, FIRST_DRAW) || isSamePosition(mark.drawnBy, record.place);
}

/** The fields that a retry under a key must repeat: all except the provenance and the key. Short for plain draws. */
export function keyFingerprint(draw: Draw): string {
  // A single number is contiguous either way.
  const size = draw.batch ? `${draw.count}${draw.contiguous ? " contiguous" : ""}` : "";
  return (
    size +
    textsOf([draw.scope.site, draw.scope.partition, draw.scope.documentType, draw.documentDate, draw.documentRef])
  );
}

/** The fields stored for a document. It doesn't matter whether they came in a single draw or a batch. */
export function documentFingerprint(draw: Pick<Draw, "count" | "scope" | "documentDate">): string {
  const size = draw.count === 1 ? "" : String(draw.count);
  return size + textsOf([draw.scope.site, draw.scope.partition, draw.scope.documentType, draw.documentDate]);
}

/** The request fields in a fingerprint. */
export interface RequestFields {
  readonly scope: ScopeValues;
  readonly documentDate: string;
  /** Only in the fingerprint of a draw's key; "" otherwise. */
  readonly documentRef: string;
  /** The count and the way of drawing, as the fingerprint spells them. */
  readonly size: string;
}

/** Parses a key's or a document's fingerprint. */
export function parseFingerprint(fingerprint: string): RequestFields {
  const end = fingerprint.indexOf("[");
  if (end === -1) return { scope: EMPTY_SCOPE, documentDate: "", documentRef: "", size: fingerprint };
  // Fingerprints of keys and of documents have these fields in the same order. A document's lacks the last one.
  const [site = "", partition = "", documentType = "", documentDate = "", documentRef = ""] = JSON.parse(
    fingerprint.slice(end),
  ) as string[];
  return { scope: { site, partition, documentType }, documentDate, documentRef, size: fingerprint.slice(0, end) };
}

/** "" if all texts are empty. Otherwise a JSON array, so that no two lists give the same text. */
function textsOf(texts: readonly string[]): string {
  return texts.every((text) => text === "") ? "" : JSON.stringify(texts);
}

/** The record for numbers that the command at this position drew. */
export function toIdempotencyRecord(
  fingerprint: string,
  drawn: Drawn,
  { index, ordinal, time }: CommandPlace,
): IdempotencyRecord {
  const { definition, epoch, ranges } = drawn;
  const place = { index, ordinal, time };
  return { fingerprint, expiresAt: undefined, place, definitionVersion: definition.version, epoch, ranges };
}
