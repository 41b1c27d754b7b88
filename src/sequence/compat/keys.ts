import type { CommandContext } from "../apply-context.js";
import type { IdempotencyRecord, KeyedCall, KeyScope, KeyUsage } from "../state/idempotency-record.js";
import { isLive, lastExpiry, QUOTED_KEY, unquoteKey } from "../state/idempotency-record.js";
import type { SequenceState } from "../state/state.js";

/**
 * The unexpired records of an idempotency key from before level 4, when single draws and batches stored
 * their keys separately. Records of the call's own operation come first.
 */
export function olderKeyRecords(
  state: SequenceState,
  call: KeyedCall,
  { steadyTime }: CommandContext,
): readonly IdempotencyRecord[] {
  if (olderKeysEnd(state.keyUsage()) <= steadyTime) return [];
  const scope = olderKeyScope(call);
  const live = (operation: KeyScope["operation"]) =>
    spellingsOf(call.idempotencyKey)
      .map((key) => state.keyedDraw({ ...scope, operation, key }))
      .filter((record) => isLive(record, steadyTime));
  const operations = [scope.operation, scope.operation === "batch" ? "draw" : "batch"] as const;
  return operations.flatMap((operation) => live(operation).map((record) => ({ ...record, call: operation })));
}

/** Where a key was stored before level 4: with the keys of batches, or with those of single draws. */
function olderKeyScope({ operation, prefix, provenance, idempotencyKey }: KeyedCall): KeyScope {
  const key = unquoteKey(idempotencyKey);
  return { principal: provenance.principal, operation: operation === "batch" ? "batch" : "draw", prefix, key };
}

/**
 * The spellings to look a key up by, starting with the one that was sent. Before level 2, a key in
 * quotes was stored with them, so both forms are tried.
 */
function spellingsOf(key: string): readonly string[] {
  const plain = unquoteKey(key);
  if (plain !== key) return [key, plain];
  return QUOTED_KEY.test(key) ? [key] : [key, `"${key.replace(/["\\]/g, "\\$&")}"`];
}

/**
 * When the first idempotency key is stored after an upgrade, records the time by which all older keys will have
 * expired.
 */
export function noteOlderKeys(usage: KeyUsage): void {
  usage.olderKeysEnd = olderKeysEnd(usage);
  usage.lanelessKeysEnd = lanelessKeysEnd(usage);
}

/** The time by which all keys from before level 4 have expired. */
function olderKeysEnd(usage: KeyUsage): number {
  return usage.olderKeysEnd ?? lastExpiry(usage);
}

/**
 * The time by which all keys from before level 6 have expired. Until then, a lane's key (retries/lanes.ts) may
 * still be stored in its own row, like any other key.
 */
export function lanelessKeysEnd(usage: KeyUsage): number {
  return usage.lanelessKeysEnd ?? lastExpiry(usage);
}
