import { invariant } from "../../lib/assert.js";
import { periodOf } from "../definition/period.js";
import type { ScopeValues } from "../definition/template/template.js";
import { numberRenderer } from "../format/render.js";
import { type Refused, refused } from "../rejection.js";
import { FIRST_DRAW, isSamePlace, type SlotMark, stateOf, stretchesOf } from "../slots/slots.js";
import type { Draw, Drawn } from "../state/draw-request.js";
import { type IdempotencyRecord, messageIdOf, type RequestFields } from "../state/idempotency-record.js";
import { looksEqual, type NormalForms } from "../state/normalize.js";
import type { NumberRange, Series } from "../state/series.js";
import { scopeKeyOf } from "../state/series-identity.js";
import type { SequenceState } from "../state/state.js";
import { dateOf } from "./select-series.js";

/**
 * From this level on, a document keeps its number when its date changes, and a forced reset makes keys and documents
 * forget the numbers that it repeats.
 */
export const DOCUMENTS_KEEP_LEVEL = 2;

/** From this level on, a deleted sequence's series are checked before a replay. Below it, even void numbers replay. */
export const DELETED_SERIES_LEVEL = 7;
const ENDED_SHOWN_MAX = 5;

/** The fields that identify a draw's document and scope. */
export type DocumentAndScope = Pick<Draw, "prefix" | "documentRef" | "scope"> & NormalForms;

/**
 * An earlier draw, found by key, lane or document. `request` always comes from the request that drew the numbers, never
 * from a retry.
 */
export interface EarlierDraw {
  readonly memo: IdempotencyRecord;
  readonly request: Pick<RequestFields, "scope" | "documentDate">;
  /** Given for a reservation: numbers that have expired by this steady time no longer belong to it. */
  readonly heldAt?: number | undefined;
}

/** Rebuilds the earlier draw's result, byte for byte. */
export function replay(state: SequenceState, draw: Pick<Draw, "prefix" | "count">, earlier: EarlierDraw): Drawn {
  const { memo, request } = earlier;
  const { definition, date, period } = locateDraw(state, draw.prefix, earlier);
  return {
    kind: "drawn",
    prefix: draw.prefix,
    definition,
    period,
    epoch: memo.epoch,
    date,
    scope: request.scope,
    ranges: memo.ranges,
    count: draw.count,
    time: memo.place.time,
    messageId: messageIdOf(memo.place),
    replayed: true,
    created: false,
  };
}

/**
 * Whether the draw has lost all its numbers: its deleted sequence was replaced, a forced reset repeats them,
 * or they were all released or voided.
 */
export function isForgotten(
  state: SequenceState,
  draw: DocumentAndScope,
  earlier: EarlierDraw,
  level: number,
): boolean {
  const { memo, request } = earlier;
  const { prefix } = draw;
  const former = state.formerSequence(prefix);
  if (former !== undefined && memo.definitionVersion <= former.version) {
    const isCheckable = former.firstVersion > 0 && memo.definitionVersion >= former.firstVersion;
    if (state.sequence(prefix) !== undefined || (level >= DELETED_SERIES_LEVEL && !isCheckable)) return true;
  }
  const { definition, period } = locateDraw(state, prefix, earlier);
  // A reset applies to the series of the normalized scope, whichever spelling drew the numbers.
  const scope = isEqualScope(request.scope, draw) ? draw.scope : request.scope;
  const series = findSeries(state, prefix, period, scopeKeyOf(definition.scope, scope));
  if (series !== undefined && series.epoch > memo.epoch) return true;
  return endedNumbers(state, prefix, earlier)?.isAll === true;
}

/** Refuses to replay a batch that has lost some of its numbers: fewer would not answer the same request. */
export function partlyEndedProblem(
  state: SequenceState,
  prefix: string,
  earlier: EarlierDraw,
  field: "idempotencyKey" | "documentRef",
): Refused | undefined {
  const ended = endedNumbers(state, prefix, earlier);
  if (ended === undefined) return undefined;
  const texts = ended.shown.map((range) => rangeText(state, prefix, earlier, range));
  const more = texts.length === ENDED_SHOWN_MAX ? " and possibly others" : "";
  const detail = `this was answered with a batch before, of which ${texts.join(", ")}${more} ended since: release the rest of it, or ask anew for another document and key`;
  return refused("CONFLICT", field, detail);
}

/** Formats a range of the draw's numbers for a message. */
export function rangeText(
  state: SequenceState,
  prefix: string,
  earlier: EarlierDraw,
  { first, last }: NumberRange,
): string {
  const { definition, date } = locateDraw(state, prefix, earlier);
  const render = numberRenderer(definition, date, earlier.request.scope);
  return first === last ? render(first) : `${render(first)} to ${render(last)}`;
}

export function isEqualScope(earlier: ScopeValues, { scope, decomposed }: DocumentAndScope): boolean {
  return (
    looksEqual(earlier.site, scope.site, decomposed?.site) &&
    looksEqual(earlier.partition, scope.partition, decomposed?.partition) &&
    looksEqual(earlier.documentType, scope.documentType, decomposed?.documentType)
  );
}

function locateDraw(state: SequenceState, prefix: string, { memo, request }: EarlierDraw) {
  const definition = state.definitionVersion(prefix, memo.definitionVersion);
  const date = dateOf(definition, request.documentDate, memo.place.time);
  invariant(date !== undefined, "a draw that succeeded had a date");
  return { definition, date, period: periodOf(date, definition) };
}

/** Also finds the series of a sequence that was deleted at DELETED_SERIES_LEVEL or later. */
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
  const { memo, request } = earlier;
  const { definition, period } = locateDraw(state, prefix, earlier);
  const series = findSeries(state, prefix, period, scopeKeyOf(definition.scope, request.scope));
  if (series === undefined || series.epoch !== memo.epoch) return undefined;
  // Reservations expire without a command, so `endedIndex` doesn't cover them.
  if (earlier.heldAt === undefined && series.endedIndex < memo.place.index) return undefined;
  const shown: NumberRange[] = [];
  let isAll = true;
  for (const range of memo.ranges) {
    for (const { first, last, mark } of stretchesOf(state, series, { ...range, step: definition.step })) {
      if (isOwn(mark, earlier)) isAll = false;
      else if (shown.length < ENDED_SHOWN_MAX) shown.push({ first, last });
      if (!isAll && shown.length === ENDED_SHOWN_MAX) return { isAll, shown };
    }
  }
  return shown.length === 0 ? undefined : { isAll, shown };
}

/** Whether the slot still belongs to the draw. */
function isOwn(mark: SlotMark | undefined, { memo, heldAt }: EarlierDraw): boolean {
  if (mark === undefined) return true;
  const standing = heldAt === undefined ? mark.state : stateOf(mark, heldAt);
  if (standing === "released" || standing === "void") return false;
  return isSamePlace(mark.life, FIRST_DRAW) || isSamePlace(mark.life, memo.place);
}
