import { invariant } from "../../assert.js";
import type { CommandContext } from "../apply-context.js";
import { earlierNames } from "../caller-names.js";
import { periodOf } from "../definition/period.js";
import { NOWHERE, type ScopeValues } from "../definition/template.js";
import { numberRenderer } from "../format/number-renderer.js";
import { type Refused, refused } from "../refusal.js";
import { type ChangePlace, FIRST_DRAW, isSamePlace, type SlotMark, stretchesOf } from "../slots/slots.js";
import {
  type AskedFor,
  askedFor,
  type DrawMemo,
  documentFingerprint,
  keyFingerprint,
  messageIdOf,
} from "../state/draw-memo.js";
import type { Draw, Drawn } from "../state/draw-request.js";
import {
  EQUAL_TEXT_LEVEL,
  equalDocument,
  looksEqual,
  type NormalForms,
  normalForms,
  otherSpellings,
} from "../state/equal-text.js";
import type { NumberRange } from "../state/series.js";
import { scopeKeyOf } from "../state/series-identity.js";
import type { SequenceState } from "../state/state.js";
import { type KeyedCall, memosUnder, ONE_CALL_LEVEL, rememberUnderKey, usedOtherwise } from "./call-keys.js";
import { dateOf } from "./draw-place.js";

/**
 * The answer of a draw that was made before under the same key or for the same document, to the
 * byte; a refusal if that was another request; undefined if there was none.
 *
 * @param given the draw with its texts as they came
 */
export function repeatedDraw(
  state: SequenceState,
  draw: Draw,
  given: Draw,
  context: CommandContext,
): Drawn | Refused | undefined {
  const document = draw.documentRef === "" ? undefined : documentDraw(state, draw, given, context.level);
  // Keys that were used before texts that look equal were equal remember them as they came.
  const isSame = ({ memo: { fingerprint, call } }: Earlier) =>
    (call === undefined || call === callOfDraw(draw).operation) &&
    (fingerprint === keyFingerprint(draw) || (given !== draw && fingerprint === keyFingerprint(given)));
  const keyed =
    draw.idempotencyKey === ""
      ? undefined
      : (liveKeyedDraw(state, draw, context, document) ??
        drawnUnderEarlierName(state, draw, context, document, isSame));
  if (keyed !== undefined) {
    if (context.level >= ONE_CALL_LEVEL && !isSame(keyed)) return usedOtherwise(context.level);
    const ended = endedInPart(state, draw, keyed, "idempotencyKey");
    if (ended !== undefined) return ended;
    return isSame(keyed) ? replay(state, draw, keyed) : usedOtherwise(context.level);
  }
  if (document === undefined) return undefined;
  if (!isAskedAgain(document, draw, context.level)) {
    return refused("IDEMPOTENCY_MISMATCH", "documentRef", otherRequest(state, draw, document, context.level));
  }
  const ended = endedInPart(state, draw, document, "documentRef");
  if (ended !== undefined) return ended;
  rememberKey(state, draw, { ...document.memo, fingerprint: keyFingerprint(draw) }, context);
  return replay(state, draw, document);
}

/** What a repeated draw for the document would be answered with; undefined if it would draw. */
export function numbersOfDocument(
  state: SequenceState,
  { prefix, documentRef }: Pick<Draw, "prefix" | "documentRef">,
  level: number,
): Drawn | undefined {
  return numbersOf(state, { prefix, documentRef, scope: NOWHERE, ...normalForms(NOWHERE, documentRef) }, level);
}

/** The same for apply, which composes no texts by itself. */
export function numbersOf(state: SequenceState, given: Named, level: number): Drawn | undefined {
  const { prefix } = given;
  const earlier = documentDraw(state, { ...given, documentRef: equalDocument(given, level) }, given, level);
  if (earlier === undefined) return undefined;
  const { size } = askedFor(earlier.memo.fingerprint);
  return replay(state, { prefix, count: size === "" ? 1 : Number(size) }, earlier);
}

/** What a draw names its document and its site by. */
export type Named = Pick<Draw, "prefix" | "documentRef" | "scope"> & NormalForms;

/** A draw that was made before, and what it was asked for then. */
interface Earlier {
  readonly memo: DrawMemo;
  readonly asked: Pick<AskedFor, "scope" | "documentDate">;
}

/**
 * From this level on a document keeps its number when its date changes, and a reset that was forced to repeat numbers ends
 * what keys and documents remember of the numbers that it repeats.
 */
const DOCUMENTS_KEEP_LEVEL = 2;

function documentDraw(state: SequenceState, draw: Named, given: Named, level: number): Earlier | undefined {
  const { prefix, documentRef } = draw;
  const memo = state.documentDraw(prefix, documentRef) ?? documentSpelledOtherwise(state, draw, given, level);
  if (memo === undefined) return undefined;
  const earlier = { memo, asked: askedFor(memo.fingerprint) };
  return level >= DOCUMENTS_KEEP_LEVEL && isForgotten(state, draw, earlier) ? undefined : earlier;
}

/** Documents from before texts that look equal were equal stand under the spelling of their first call. */
function documentSpelledOtherwise(
  state: SequenceState,
  { prefix, documentRef }: Named,
  given: Named,
  level: number,
): DrawMemo | undefined {
  if (level < EQUAL_TEXT_LEVEL || state.sequence(prefix)?.ledger.hasEqualTexts === true) return undefined;
  for (const text of otherSpellings(documentRef, given.documentRef, given.decomposed?.documentRef)) {
    const memo = state.documentDraw(prefix, text);
    if (memo !== undefined) return memo;
  }
  return undefined;
}

function isAskedAgain({ memo }: Earlier, draw: Draw, level: number): boolean {
  const fingerprint = documentFingerprint(draw);
  if (memo.fingerprint === fingerprint || level < DOCUMENTS_KEEP_LEVEL) return memo.fingerprint === fingerprint;
  const [before, now] = [askedFor(memo.fingerprint), askedFor(fingerprint)];
  return before.size === now.size && isEqualScope(before.scope, draw);
}

function isEqualScope(earlier: ScopeValues, { scope, decomposed }: Named): boolean {
  return (
    looksEqual(earlier.site, scope.site, decomposed?.site) &&
    looksEqual(earlier.partition, scope.partition, decomposed?.partition) &&
    looksEqual(earlier.documentType, scope.documentType, decomposed?.documentType)
  );
}

function otherRequest(state: SequenceState, draw: Draw, earlier: Earlier, level: number): string {
  if (level < DOCUMENTS_KEEP_LEVEL) {
    return `this document has its numbers from ${draw.prefix} already, and they were drawn with another request`;
  }
  const { definition, date, scope, ranges } = replay(state, draw, earlier);
  const render = numberRenderer(definition, date, scope);
  const [first, last] = [ranges.at(0)?.first ?? 0, ranges.at(-1)?.last ?? 0];
  const numbers = first === last ? render(first) : `${render(first)} to ${render(last)}`;
  return `this document has ${numbers} already, drawn for another count, site, partition or type`;
}

/**
 * Whether its numbers may be handed out again: a reset was forced to repeat them, the sequence was deleted and founded anew, or all
 * of them were released or declared void.
 */
function isForgotten(state: SequenceState, draw: Named, earlier: Earlier): boolean {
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

const ENDED_SHOWN_MAX = 5;

/** Numbers of an earlier draw that are no longer whose they were; undefined if there are none. */
function endedNumbers(state: SequenceState, prefix: string, earlier: Earlier): Ended | undefined {
  const { memo, asked } = earlier;
  const { definition, period } = drawnFrom(state, prefix, earlier);
  const series = state.series(prefix, period, scopeKeyOf(definition.scope, asked.scope));
  if (series === undefined || series.endedIndex < memo.place.index || series.epoch !== memo.epoch) return undefined;
  const shown: NumberRange[] = [];
  let isAll = true;
  for (const range of memo.ranges) {
    for (const { first, last, mark } of stretchesOf(state, series, { ...range, step: definition.step })) {
      if (isOwn(mark, memo.place)) isAll = false;
      else if (shown.length < ENDED_SHOWN_MAX) shown.push({ first, last });
      if (!isAll && shown.length === ENDED_SHOWN_MAX) return { isAll, shown };
    }
  }
  return shown.length === 0 ? undefined : { isAll, shown };
}

/** Whether the slot still belongs to the draw at that place. */
function isOwn(mark: SlotMark | undefined, place: ChangePlace): boolean {
  if (mark === undefined) return true;
  if (mark.state === "released" || mark.state === "void") return false;
  return isSamePlace(mark.life, FIRST_DRAW) || isSamePlace(mark.life, place);
}

/** Some of its numbers are others' by now, or gaps: fewer would be no answer to the same request. */
function endedInPart(
  state: SequenceState,
  { prefix }: Draw,
  earlier: Earlier,
  field: "idempotencyKey" | "documentRef",
): Refused | undefined {
  const ended = endedNumbers(state, prefix, earlier);
  if (ended === undefined) return undefined;
  const { definition, date } = drawnFrom(state, prefix, earlier);
  const render = numberRenderer(definition, date, earlier.asked.scope);
  const texts = ended.shown.map(({ first, last }) =>
    first === last ? render(first) : `${render(first)} to ${render(last)}`,
  );
  const more = texts.length === ENDED_SHOWN_MAX ? " and possibly others" : "";
  const detail = `this was answered with a batch before, of which ${texts.join(", ")}${more} ended since: release the rest of it, or ask anew for another document and key`;
  return refused("CONFLICT", field, detail);
}

/** Notes a draw under its key and for its document. */
export function rememberDraw(state: SequenceState, draw: Draw, drawn: Drawn, context: CommandContext): void {
  const memo: DrawMemo = {
    fingerprint: keyFingerprint(draw),
    expiresAt: undefined,
    place: { index: context.index, ordinal: context.ordinal, time: context.time },
    definitionVersion: drawn.definition.version,
    epoch: drawn.epoch,
    ranges: drawn.ranges,
  };
  rememberKey(state, draw, memo, context);
  if (draw.documentRef === "") return;
  state.putDocumentDraw(draw.prefix, draw.documentRef, { ...memo, fingerprint: documentFingerprint(draw) });
}

/** Where keys are full already, a repeated document still answers, and its key is not remembered: nothing was drawn. */
function rememberKey(state: SequenceState, draw: Draw, memo: DrawMemo, context: CommandContext): void {
  if (draw.idempotencyKey !== "") rememberUnderKey(state, callOfDraw(draw), memo, context);
}

function callOfDraw(draw: Draw): KeyedCall {
  const { prefix, provenance, idempotencyKey } = draw;
  return { operation: draw.batch ? "batch" : "draw", prefix, provenance, idempotencyKey };
}

/** Somebody else may have had that name, too, as "anonymous": another request under the key was another caller's. */
function drawnUnderEarlierName(
  state: SequenceState,
  draw: Draw,
  context: CommandContext,
  document: Earlier | undefined,
  isSame: (earlier: Earlier) => boolean,
): Earlier | undefined {
  for (const principal of earlierNames(draw, context.level)) {
    const named = { ...draw, provenance: { ...draw.provenance, principal } };
    const earlier = liveKeyedDraw(state, named, context, document);
    if (earlier !== undefined && isSame(earlier)) return earlier;
  }
  return undefined;
}

function liveKeyedDraw(
  state: SequenceState,
  draw: Draw,
  context: CommandContext,
  document: Earlier | undefined,
): Earlier | undefined {
  for (const memo of memosUnder(state, callOfDraw(draw), context)) {
    // The document knows what it was drawn for first; the key may have been given to a later call for it.
    const isOfDocument = document !== undefined && messageIdOf(document.memo.place) === messageIdOf(memo.place);
    const earlier = { memo, asked: isOfDocument ? document.asked : askedFor(memo.fingerprint) };
    if (context.level < DOCUMENTS_KEEP_LEVEL || !isFree(state, draw, earlier, context)) return earlier;
  }
  return undefined;
}

/** What else may have a key. */
export type KeyedNumbers = KeyedCall & Named;

/** What is remembered under the key of a call that draws nothing for good. */
export function rememberedCall(
  state: SequenceState,
  call: KeyedNumbers,
  context: CommandContext,
): DrawMemo | undefined {
  for (const memo of memosUnder(state, call, context)) {
    if (!isFree(state, call, { memo, asked: askedFor(memo.fingerprint) }, context)) return memo;
  }
  return undefined;
}

/** Whether the key may stand for another call: none of the numbers that it was answered with belong to its caller any more. */
function isFree(state: SequenceState, draw: Named, earlier: Earlier, { steadyTime }: CommandContext): boolean {
  const { memo } = earlier;
  const { call: operation } = memo;
  if (operation === "release") return false;
  if (operation === "reserve") {
    const { settled, freeAt = 0, late } = state.reservation(messageIdOf(memo.place)) ?? {};
    if (settled === undefined ? freeAt <= steadyTime : settled.outcome === "released") return true;
    if (late === true) return false;
  }
  return isForgotten(state, draw, earlier);
}

function replay(state: SequenceState, draw: Pick<Draw, "prefix" | "count">, earlier: Earlier): Drawn {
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
