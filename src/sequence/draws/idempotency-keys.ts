import type { CommandContext } from "../apply-context.js";
import { type Refused, refused } from "../rejection.js";
import { rememberedKey, spellingsOf } from "../state/idempotency-key-quoting.js";
import { countKey, forgetExpired, lastExpiry } from "../state/idempotency-key-usage.js";
import type { IdempotencyRecord, KeyScope } from "../state/idempotency-record.js";
import type { Provenance } from "../state/provenance.js";
import { DEFAULT_SETTINGS } from "../state/settings.js";
import type { SequenceState } from "../state/state.js";

/**
 * From this level on, an idempotency key identifies one call by one caller to one sequence, whatever the operation.
 * Below it, single draws and batches had separate keys. Keys stay per sequence, because programs number an order's
 * invoice and its delivery note under one key.
 */
export const KEY_PER_CALL_LEVEL = 4;

/** From this level on draws with numbered keys share rows (lanes.ts). Before it, those are ordinary keys. */
export const LANE_LEVEL = 6;

export type KeyedOperation = "draw" | "batch" | "reserve" | "release";

/** A call that may have a key. */
export interface KeyedCall {
  readonly operation: KeyedOperation;
  readonly prefix: string;
  readonly provenance: Pick<Provenance, "principal">;
  readonly idempotencyKey: string;
}

/**
 * The live records under the call's key, those of its own operation first. An expired key is absent even if its row
 * still exists.
 */
export function* findKeyRecords(
  state: SequenceState,
  call: KeyedCall,
  { steadyTime, level }: CommandContext,
): Generator<IdempotencyRecord, void, undefined> {
  const own = call.operation === "batch" ? "batch" : "draw";
  if (level < KEY_PER_CALL_LEVEL) return yield* findOlderKeyRecords(state, call, own, { steadyTime, level });
  const memo = state.keyedDraw(scopeOfCall(call, level));
  if (isLive(memo, steadyTime)) yield memo;
  if (olderKeysEnd(state) <= steadyTime) return;
  for (const operation of [own, own === "batch" ? "draw" : "batch"] as const) {
    for (const older of findOlderKeyRecords(state, call, operation, { steadyTime, level }))
      yield { ...older, call: operation };
  }
}

/** The records stored below KEY_PER_CALL_LEVEL. */
function* findOlderKeyRecords(
  state: SequenceState,
  { prefix, provenance: { principal }, idempotencyKey }: KeyedCall,
  operation: "draw" | "batch",
  { steadyTime, level }: Pick<CommandContext, "steadyTime" | "level">,
): Generator<IdempotencyRecord, void, undefined> {
  for (const key of spellingsOf(idempotencyKey, level)) {
    const memo = state.keyedDraw({ principal, operation, prefix, key });
    if (isLive(memo, steadyTime)) yield memo;
  }
}

export function isLive(memo: IdempotencyRecord | undefined, steadyTime: number): memo is IdempotencyRecord {
  return (memo?.expiresAt ?? 0) > steadyTime;
}

/** Stores the record under the call's key for the retention time. Does nothing at the limit of keys. */
export function rememberUnderKey(
  state: SequenceState,
  call: KeyedCall,
  memo: IdempotencyRecord,
  context: CommandContext,
): void {
  const { steadyTime, level } = context;
  if (!hasRoom(state, steadyTime)) return;
  const expiresAt = keyExpiry(state, steadyTime);
  addKey(state, expiresAt, context);
  const called = level >= KEY_PER_CALL_LEVEL ? { call: call.operation } : {};
  state.putKeyedDraw(scopeOfCall(call, level), { ...memo, expiresAt, ...called });
}

/** The expiry of a key that is used at this steady time. */
export function keyExpiry(state: SequenceState, steadyTime: number): number {
  return steadyTime + (state.settings() ?? DEFAULT_SETTINGS).idempotencyRetentionMs;
}

/** Counts a new key. The first one of a level notes when the keys from before that level end. */
export function addKey(state: SequenceState, expiresAt: number, { level }: CommandContext): void {
  const usage = state.keyUsage();
  if (level >= KEY_PER_CALL_LEVEL) usage.olderKeysEnd = olderKeysEnd(state);
  if (level >= LANE_LEVEL) usage.lanelessKeysEnd = lanelessKeysEnd(state);
  countKey(usage, expiresAt);
  state.putKeyUsage(usage);
}

function scopeOfCall({ operation, prefix, provenance, idempotencyKey }: KeyedCall, level: number): KeyScope {
  const { principal } = provenance;
  const key = rememberedKey(idempotencyKey, level);
  if (level >= KEY_PER_CALL_LEVEL) return { principal, operation: "call", prefix, key };
  return { principal, operation: operation === "batch" ? "batch" : "draw", prefix, key };
}

/** The time by which all keys from below KEY_PER_CALL_LEVEL have expired. Until then they still count. */
function olderKeysEnd(state: SequenceState): number {
  const usage = state.keyUsage();
  return usage.olderKeysEnd ?? lastExpiry(usage);
}

/** The time by which all keys from below LANE_LEVEL have expired. */
export function lanelessKeysEnd(state: SequenceState): number {
  const usage = state.keyUsage();
  return usage.lanelessKeysEnd ?? lastExpiry(usage);
}

/** Whether another key fits, not counting expired ones. */
function hasRoom(state: SequenceState, steadyTime: number): boolean {
  const usage = state.keyUsage();
  if (forgetExpired(usage, steadyTime)) state.putKeyUsage(usage);
  return usage.total < (state.settings() ?? DEFAULT_SETTINGS).idempotencyKeysMax;
}

/** Refuses a new key at the limit. */
export function keyLimitRefusal(
  state: SequenceState,
  idempotencyKey: string,
  { steadyTime, level }: CommandContext,
): Refused | undefined {
  if (idempotencyKey === "" || hasRoom(state, steadyTime)) return undefined;
  // Refusals are journalled, so their wording belongs to the level.
  const detail =
    level < LANE_LEVEL
      ? "as many idempotency keys are remembered as may be: try again later"
      : "the cluster has reached IDEMPOTENCY_KEYS_MAX: send a document_ref instead of a key, or retry when older keys have expired; to use fewer keys, keep one client for the whole program";
  return refused("NOT_EXECUTED", "idempotencyKey", detail);
}

export function keyMismatch(level: number): Refused {
  const detail = "this idempotency key was used with another request before";
  const advice = level >= KEY_PER_CALL_LEVEL ? ": take a new key for each request" : "";
  return refused("IDEMPOTENCY_MISMATCH", "idempotencyKey", detail + advice);
}
