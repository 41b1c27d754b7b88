import type { CommandContext } from "../apply-context.js";
import { lanelessKeysEnd } from "../compat/keys.js";
import { type Refused, refused } from "../refusal.js";
import type { Draw, Drawn } from "../state/draw-request.js";
import { isLive, type Lane, type LaneTurn, recountKey, unquoteKey } from "../state/idempotency-record.js";
import type { SequenceState } from "../state/state.js";
import { type EarlierDraw, isForgotten, keyFingerprint, toEarlierDraw } from "./earlier-draw.js";
import { addKey, keyExpiry } from "./keys.js";

/**
 * Clients number the keys that they generate: `~lane~turn~nonce`. A lane carries one draw at a time, and its client
 * starts the next turn only once it has the response. So only the newest turn can need a replay, and each draw
 * overwrites the row of the one before.
 */
const NUMBERED_KEY = /^~([A-Za-z0-9._-]{16,60})~([1-9][0-9]{0,14})~([A-Za-z0-9_-]{8,22})$/;

/** A draw's numbered key, and its lane's stored row. */
export interface LaneDraw {
  readonly id: string;
  readonly key: LaneTurn;
  /** undefined: the lane is new, or has expired. */
  readonly row: Lane | undefined;
  /** Only true shortly after an upgrade, while this turn or earlier ones may still be stored as ordinary keys. */
  readonly mayPredateLanes: boolean;
}

/** undefined: the draw has an ordinary key, or none. */
export function findLane(state: SequenceState, draw: Draw, context: CommandContext): LaneDraw | undefined {
  const { steadyTime } = context;
  if (draw.idempotencyKey === "") return undefined;
  const parts = NUMBERED_KEY.exec(unquoteKey(draw.idempotencyKey));
  if (parts === null) return undefined;
  const id = `${parts[1]} ${draw.provenance.principal}`;
  let row = liveRow(state, id, steadyTime);
  // A caller that was renamed continues its lanes under the old name.
  for (const name of draw.earlierPrincipals ?? []) row ??= liveRow(state, `${parts[1]} ${name}`, steadyTime);
  const key = { turn: Number(parts[2]), nonce: parts[3] ?? "", prefix: draw.prefix };
  return { id, key, row, mayPredateLanes: steadyTime < lanelessKeysEnd(state.keyUsage()) };
}

function liveRow(state: SequenceState, id: string, steadyTime: number): Lane | undefined {
  const row = state.lanes.get(id);
  return isLive(row?.record, steadyTime) ? row : undefined;
}

/** The lane's newest draw, if the key is that draw's and it still has its numbers. */
export function findDrawInLane(state: SequenceState, draw: Draw, { key, row }: LaneDraw): EarlierDraw | undefined {
  if (row === undefined) return undefined;
  const { newest, record } = row;
  if (newest.turn !== key.turn || newest.nonce !== key.nonce || newest.prefix !== key.prefix) return undefined;
  const earlier = toEarlierDraw(record);
  return isForgotten(state, draw, earlier) ? undefined : earlier;
}

/** Rejects a turn that may have drawn before: its lane has moved on, or expired. */
export function staleTurnRefusal({ key, row, mayPredateLanes }: LaneDraw): Refused | undefined {
  const isNew = row === undefined ? key.turn === 1 || mayPredateLanes : key.turn > row.newest.turn;
  if (isNew) return undefined;
  return refused("OUTCOME_UNKNOWN", "idempotencyKey", "staleTurn");
}

/** Stores the draw as its lane's newest turn, replacing the previous one. */
export function advanceLane(
  state: SequenceState,
  { id, key, row }: LaneDraw,
  draw: Draw,
  { definition, epoch, ranges }: Drawn,
  context: CommandContext,
): void {
  const { index, ordinal, time, steadyTime } = context;
  // While `mayPredateLanes` is true, a lane without a row accepts any turn. If the row expired during that time, a late
  // retry could draw a second number.
  const expiresAt = Math.max(keyExpiry(state, steadyTime), lanelessKeysEnd(state.keyUsage()));
  // The fields are listed one by one for speed: an object spread here would take longer than the rest of the draw.
  const record = {
    fingerprint: keyFingerprint(draw),
    expiresAt,
    place: { index, ordinal, time },
    definitionVersion: definition.version,
    epoch,
    ranges,
    call: draw.batch ? "batch" : "draw",
  };
  if (row === undefined) {
    addKey(state, expiresAt);
    state.lanes.put(id, { id, newest: key, record });
    return;
  }
  const usage = state.keyUsage();
  if (recountKey(usage, row.record.expiresAt ?? 0, expiresAt)) state.putKeyUsage(usage);
  row.newest = key;
  row.record = record;
  state.lanes.put(row.id, row);
}
