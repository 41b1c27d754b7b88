import { invariant } from "../../lib/assert.js";
import { periodOf } from "../definition/period.js";
import type { ScopeValues } from "../definition/template/template.js";
import { numberRenderer } from "../format/render.js";
import { type Refused, refused } from "../rejection.js";
import { FIRST_DRAW, isSamePlace, type SlotMark, stateOf, stretchesOf } from "../slots/slots.js";
import type { Draw, Drawn } from "../state/draw-request.js";
import { type AskedFor, type IdempotencyRecord, messageIdOf } from "../state/idempotency-record.js";
import { looksEqual, type NormalForms } from "../state/normalize.js";
import type { NumberRange } from "../state/series.js";
import { scopeKeyOf } from "../state/series-identity.js";
import type { SequenceState } from "../state/state.js";
import { dateOf } from "./select-series.js";

/**
 * From this level on a document keeps its number when its date changes, and a reset that was forced to repeat numbers ends
 * what keys and documents remember of the numbers that it repeats.
 */
export const DOCUMENTS_KEEP_LEVEL = 2;

const ENDED_SHOWN_MAX = 5;

/** What a draw names its document and its site by. */
export type Named = Pick<Draw, "prefix" | "documentRef" | "scope"> & NormalForms;

/** A draw that was made before, and what it was asked for then. */
export interface Earlier {
  readonly memo: IdempotencyRecord;
  readonly asked: Pick<AskedFor, "scope" | "documentDate">;
  /** Given for a reservation: numbers that have expired by this steady time no longer belong to it. */
  readonly heldAt?: number | undefined;
}

/** Its answer again, byte for byte. */
export function replay(state: SequenceState, draw: Pick<Draw, "prefix" | "count">, earlier: Earlier): Drawn {
  const { memo, asked } = earlier;
  const { definition, date, period } = drawnFrom(state, draw.prefix, earlier);
  return {
    kind: "drawn",
    prefix: draw.prefix,
    definition,
    period,
    epoch: memo.epoch,
    date,
    scope: asked.scope,
    ranges: memo.ranges,
    count: draw.count,
    time: memo.place.time,
    messageId: messageIdOf(memo.place),
    replayed: true,
    created: false,
  };
}

/**
 * Whether none of its numbers belong to it any more: the sequence was deleted and created again, a reset was forced to
 * repeat them, or all were released or voided.
 */
export function isForgotten(state: SequenceState, draw: Named, earlier: Earlier): boolean {
  const { memo, asked } = earlier;
  const { prefix } = draw;
  const former = state.formerSequence(prefix);
  if (former !== undefined && memo.definitionVersion <= former.version && state.sequence(prefix) !== undefined)
    return true;
  const { definition, period } = drawnFrom(state, prefix, earlier);
  // The series that goes on for all spellings of its site is the one that is reset.
  const scope = isEqualScope(asked.scope, draw) ? draw.scope : asked.scope;
  const series = state.series(prefix, period, scopeKeyOf(definition.scope, scope));
  if (series !== undefined && series.epoch > memo.epoch) return true;
  return endedNumbers(state, prefix, earlier)?.isAll === true;
}

/** Refuses to replay a batch that has lost some of its numbers: fewer would not answer the same request. */
export function endedInPart(
  state: SequenceState,
  prefix: string,
  earlier: Earlier,
  field: "idempotencyKey" | "documentRef",
): Refused | undefined {
  const ended = endedNumbers(state, prefix, earlier);
  if (ended === undefined) return undefined;
  const texts = ended.shown.map((range) => rangeText(state, prefix, earlier, range));
  const more = texts.length === ENDED_SHOWN_MAX ? " and possibly others" : "";
  const detail = `this was answered with a batch before, of which ${texts.join(", ")}${more} ended since: release the rest of it, or ask anew for another document and key`;
  return refused("CONFLICT", field, detail);
}

/** Some of its numbers, for a message. */
export function rangeText(
  state: SequenceState,
  prefix: string,
  earlier: Earlier,
  { first, last }: NumberRange,
): string {
  const { definition, date } = drawnFrom(state, prefix, earlier);
  const render = numberRenderer(definition, date, earlier.asked.scope);
  return first === last ? render(first) : `${render(first)} to ${render(last)}`;
}

export function isEqualScope(earlier: ScopeValues, { scope, decomposed }: Named): boolean {
  return (
    looksEqual(earlier.site, scope.site, decomposed?.site) &&
    looksEqual(earlier.partition, scope.partition, decomposed?.partition) &&
    looksEqual(earlier.documentType, scope.documentType, decomposed?.documentType)
  );
}

function drawnFrom(state: SequenceState, prefix: string, { memo, asked }: Earlier) {
  const definition = state.definitionVersion(prefix, memo.definitionVersion);
  const date = dateOf(definition, asked.documentDate, memo.place.time);
  invariant(date !== undefined, "a draw that succeeded had a date");
  return { definition, date, period: periodOf(date, definition) };
}

interface Ended {
  readonly isAll: boolean;
  /** The first of them. */
  readonly shown: readonly NumberRange[];
}

/** Numbers of an earlier draw that no longer belong to it; undefined if there are none. */
function endedNumbers(state: SequenceState, prefix: string, earlier: Earlier): Ended | undefined {
  const { memo, asked } = earlier;
  const { definition, period } = drawnFrom(state, prefix, earlier);
  const series = state.series(prefix, period, scopeKeyOf(definition.scope, asked.scope));
  if (series === undefined || series.epoch !== memo.epoch) return undefined;
  // Reservations expire without a command, so the series has no note of it.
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
function isOwn(mark: SlotMark | undefined, { memo, heldAt }: Earlier): boolean {
  if (mark === undefined) return true;
  const standing = heldAt === undefined ? mark.state : stateOf(mark, heldAt);
  if (standing === "released" || standing === "void") return false;
  return isSamePlace(mark.life, FIRST_DRAW) || isSamePlace(mark.life, memo.place);
}
