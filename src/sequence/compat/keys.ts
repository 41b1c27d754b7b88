import type { CommandContext } from "../apply-context.js";
import type { Rules } from "../levels.js";
import { type EarlierDraw, isForgotten, parseFingerprint } from "../retries/earlier-draw.js";
import { isSamePosition } from "../slots/slots.js";
import type { IdempotencyRecord, KeyedCall, KeyScope, KeyUsage } from "../state/idempotency-record.js";
import { isLive, lastExpiry, messageIdOf, QUOTED_KEY, unquoteKey } from "../state/idempotency-record.js";
import { isAbandoned } from "../state/reservation.js";
import type { SequenceState } from "../state/state.js";

/**
 * The unexpired records of an idempotency key from before the rule `keyPerCall`, when single draws and batches stored
 * their keys separately. Records of the call's own operation come first.
 */
export function olderKeyRecords(
  state: SequenceState,
  call: KeyedCall,
  { steadyTime, rules }: CommandContext,
): readonly IdempotencyRecord[] {
  if (rules.keyPerCall && olderKeysEnd(state.keyUsage()) <= steadyTime) return [];
  const scope = olderKeyScope(call, rules);
  const live = (operation: KeyScope["operation"]) =>
    spellingsOf(call.idempotencyKey, rules)
      .map((key) => state.keyedDraw({ ...scope, operation, key }))
      .filter((record) => isLive(record, steadyTime));
  if (!rules.keyPerCall) return live(scope.operation);
  const operations = [scope.operation, scope.operation === "batch" ? "draw" : "batch"] as const;
  return operations.flatMap((operation) => live(operation).map((record) => ({ ...record, call: operation })));
}

/** Where a key was stored before the rule `keyPerCall`: with the keys of batches, or with those of single draws. */
export function olderKeyScope({ operation, prefix, provenance, idempotencyKey }: KeyedCall, rules: Rules): KeyScope {
  const key = rules.unquotesKeys ? unquoteKey(idempotencyKey) : idempotencyKey;
  return { principal: provenance.principal, operation: operation === "batch" ? "batch" : "draw", prefix, key };
}

/**
 * The spellings to look a key up by, starting with the one that was sent. Before the rule `unquotesKeys`, a key in
 * quotes was stored with them, so both forms are tried.
 */
function spellingsOf(key: string, rules: Rules): readonly string[] {
  if (!rules.unquotesKeys) return [key];
  const plain = unquoteKey(key);
  if (plain !== key) return [key, plain];
  return QUOTED_KEY.test(key) ? [key] : [key, `"${key.replace(/["\\]/g, "\\$&")}"`];
}

/**
 * `resolveKey` (retries/keys.ts) as it was before the rule `keysFollowDocuments`. If the key's document no longer has
 * its numbers, this looks for them in the period of the retry's date, which can be the wrong one. Old logs depend on
 * that.
 */
export function resolveKeyByOldRules(
  state: SequenceState,
  call: KeyedCall,
  record: IdempotencyRecord,
  document: EarlierDraw | undefined,
  { steadyTime, rules }: CommandContext,
): EarlierDraw | undefined {
  const origin =
    document !== undefined && isSamePosition(document.record.place, record.place) ? document.record : record;
  // For a reservation, numbers that have expired by `heldAt` no longer count as its own.
  const heldAt = record.call === "reserve" && rules.heldKeys ? steadyTime : undefined;
  const earlier = { record, request: parseFingerprint(origin.fingerprint), heldAt };
  if (record.call === "release") return earlier;
  if (record.call === "reserve") {
    const reservation = state.reservation(messageIdOf(record.place));
    const isOver = reservation === undefined || isAbandoned(reservation, steadyTime);
    if (reservation?.late === true) return isOver ? undefined : earlier;
    if (isOver && (!rules.heldKeys || state.sequence(call.prefix) === undefined)) return undefined;
  }
  return isForgotten(state, call, earlier, rules) ? undefined : earlier;
}

/**
 * When the first idempotency key is stored after an upgrade, records the time by which all older keys will have
 * expired.
 */
export function noteOlderKeys(usage: KeyUsage, rules: Rules): void {
  if (rules.keyPerCall) usage.olderKeysEnd = olderKeysEnd(usage);
  if (rules.lanes) usage.lanelessKeysEnd = lanelessKeysEnd(usage);
}

/** The time by which all keys from before `keyPerCall` have expired. */
function olderKeysEnd(usage: KeyUsage): number {
  return usage.olderKeysEnd ?? lastExpiry(usage);
}

/**
 * The time by which all keys from before the rule `lanes` have expired. Until then, a lane's key (retries/lanes.ts) may
 * still be stored in its own row, like any other key.
 */
export function lanelessKeysEnd(usage: KeyUsage): number {
  return usage.lanelessKeysEnd ?? lastExpiry(usage);
}
