import type { CommandContext } from "../apply-context.js";
import { noteOlderKeys, olderKeyRecords } from "../compat/keys.js";
import { type Refused, refused } from "../refusal.js";
import { isSamePosition } from "../slots/slots.js";
import type { Draw } from "../state/draw-request.js";
import type { IdempotencyRecord, KeyedCall, KeyScope } from "../state/idempotency-record.js";
import { countKey, forgetExpired, isLive, messageIdOf, unquoteKey } from "../state/idempotency-record.js";
import { isSameDocument } from "../state/normalize.js";
import { isAbandoned } from "../state/reservation.js";
import { DEFAULT_SETTINGS } from "../state/settings.js";
import type { SequenceState } from "../state/state.js";
import { documentRecords } from "./documents.js";
import { type EarlierDraw, isForgotten, keyFingerprint, parseFingerprint, toEarlierDraw } from "./earlier-draw.js";

// Stores and finds idempotency keys, so that a retry gets the result of its first attempt. A key becomes free again
// when it expires, or when all of its numbers were released or voided.

/** Like `findCallByKey`, but also looks under the caller's former names. */
export function findDrawByKey(
  state: SequenceState,
  draw: Draw,
  given: Draw,
  context: CommandContext,
  document: EarlierDraw | undefined,
): EarlierDraw | undefined {
  const found = findCallByKey(state, toKeyedCall(draw), context, document);
  if (found !== undefined) return found;
  for (const principal of draw.earlierPrincipals ?? []) {
    const earlier = findCallByKey(state, toKeyedCall(draw, { principal }), context, document);
    // Several callers may have shared the former name, such as "anonymous". If the stored request differs, assume that
    // another caller used the same key, and ignore it instead of reporting a mismatch.
    if (earlier !== undefined && isSameRequest(earlier.record, draw, given)) return earlier;
  }
  return undefined;
}

/**
 * The earlier call that used this key; undefined if the key is free.
 * @param document the draw of the document that the call names
 */
export function findCallByKey(
  state: SequenceState,
  call: KeyedCall,
  context: CommandContext,
  document?: EarlierDraw,
): EarlierDraw | undefined {
  const { steadyTime } = context;
  const stored = state.keyedDraw(keyScope(call));
  const legacy = olderKeyRecords(state, call, context);
  for (const record of isLive(stored, steadyTime) ? [stored, ...legacy] : legacy) {
    const earlier = resolveKey(state, call, record, document, context);
    if (earlier !== undefined) return earlier;
  }
  return undefined;
}

/** Keys are scoped by sequence, because callers may use one key for both an order's invoice and its delivery note. */
function keyScope({ prefix, provenance: { principal }, idempotencyKey }: KeyedCall): KeyScope {
  return { principal, operation: "call", prefix, key: unquoteKey(idempotencyKey) };
}

/** The call that a key's record stands for; undefined if it has lost all its numbers, which frees the key. */
function resolveKey(
  state: SequenceState,
  call: KeyedCall,
  record: IdempotencyRecord,
  document: EarlierDraw | undefined,
  { steadyTime }: CommandContext,
): EarlierDraw | undefined {
  if (record.call === "release") return toEarlierDraw(record);
  const origin = findOrigin(state, call.prefix, record, document?.record);
  if (origin === undefined) return undefined;
  const heldAt = record.call === "reserve" ? steadyTime : undefined;
  const earlier = { record, request: parseFingerprint(origin.fingerprint), heldAt };
  if (record.call === "reserve") {
    const reservation = state.reservation(messageIdOf(record.place));
    // A late-binding reservation draws its numbers only when it is confirmed, so check its own state instead.
    if (reservation?.late === true) return isAbandoned(reservation, steadyTime) ? undefined : earlier;
    // A deleted sequence's reservation can't be settled any more.
    if (state.sequence(call.prefix) === undefined) return undefined;
  }
  return isForgotten(state, call, earlier) ? undefined : earlier;
}

/**
 * Finds the record of the request that actually drew the key's numbers, since its date and scope identify their series.
 * Usually that is the key's own record. But a key that came with a document may belong to a retry with another date, so
 * the document's record is used then.
 * @param current the record of the document that the current call names, under whichever spelling
 * @returns undefined if the document has drawn again since, which means that the key's numbers are no longer its own
 */
function findOrigin(
  state: SequenceState,
  prefix: string,
  keyed: IdempotencyRecord,
  current: IdempotencyRecord | undefined,
): IdempotencyRecord | undefined {
  if (current !== undefined && isSamePosition(current.place, keyed.place)) return current;
  const { documentRef } = parseFingerprint(keyed.fingerprint);
  if (documentRef === "") return keyed;
  return documentRecords(state, prefix, documentRef).find(({ place }) => isSamePosition(place, keyed.place));
}

/** @param given the draw before normalization, which is how the oldest keys store it */
export function isSameRequest({ call, fingerprint }: IdempotencyRecord, draw: Draw, given: Draw): boolean {
  if (call !== undefined && call !== toKeyedCall(draw).operation) return false;
  if (fingerprint === keyFingerprint(draw) || (given !== draw && fingerprint === keyFingerprint(given))) return true;
  const { documentRef } = parseFingerprint(fingerprint);
  return isSameDocument(documentRef, draw.documentRef) && fingerprint === keyFingerprint({ ...draw, documentRef });
}

export function toKeyedCall(draw: Draw, provenance: KeyedCall["provenance"] = draw.provenance): KeyedCall {
  const { batch, prefix, idempotencyKey, documentRef, scope, decomposed } = draw;
  return { operation: batch ? "batch" : "draw", prefix, provenance, idempotencyKey, documentRef, scope, decomposed };
}

/** Stores the record under the call's key for the retention time. Does nothing at the limit of keys. */
export function rememberUnderKey(
  state: SequenceState,
  call: KeyedCall,
  record: IdempotencyRecord,
  { steadyTime }: CommandContext,
): void {
  if (!hasRoom(state, steadyTime)) return;
  const expiresAt = keyExpiry(state, steadyTime);
  addKey(state, expiresAt);
  state.putKeyedDraw(keyScope(call), { ...record, expiresAt, call: call.operation });
}

/** The expiry of a key that is used at this steady time. */
export function keyExpiry(state: SequenceState, steadyTime: number): number {
  return steadyTime + (state.settings() ?? DEFAULT_SETTINGS).idempotencyRetentionMs;
}

/** Counts a new key or lane toward the limit. */
export function addKey(state: SequenceState, expiresAt: number): void {
  const usage = state.keyUsage();
  noteOlderKeys(usage);
  countKey(usage, expiresAt);
  state.putKeyUsage(usage);
}

/** Whether another key fits, not counting expired ones. */
function hasRoom(state: SequenceState, steadyTime: number): boolean {
  const usage = state.keyUsage();
  if (forgetExpired(usage, steadyTime)) state.putKeyUsage(usage);
  return usage.total < (state.settings() ?? DEFAULT_SETTINGS).idempotencyKeysMax;
}

/** Rejects a new key at the limit. */
export function keyLimitRefusal(
  state: SequenceState,
  idempotencyKey: string,
  { steadyTime }: CommandContext,
): Refused | undefined {
  if (idempotencyKey === "" || hasRoom(state, steadyTime)) return undefined;
  return refused("NOT_EXECUTED", "idempotencyKey", "keyLimit");
}

export function keyMismatch(): Refused {
  return refused("IDEMPOTENCY_MISMATCH", "idempotencyKey", "keyMismatch");
}
