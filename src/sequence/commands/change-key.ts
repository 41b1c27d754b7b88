import type { LimitChanges as LimitChangesMessage } from "../../generated/folio/sequence/v1/sequence.js";
import type { CommandContext } from "../apply-context.js";
import type { CommandKind } from "../command-kind.js";
import { invalid, isRefused, type Refused, refused } from "../refusal.js";
import {
  ADMINISTRATOR,
  type HeldKey,
  hasEnded,
  type KeyHolder,
  type KeyLimits,
  KeyRing,
  keyIdOf,
  limitsRefusal,
  NO_LIMITS,
} from "../state/api-keys.js";
import type { Provenance } from "../state/provenance.js";
import type { SequenceState } from "../state/state.js";
import { CLUSTER } from "../text.js";

export const KEY_ACTIONS = ["make", "rotate", "change", "end"] as const;

/** Creates, rotates, revokes or restricts a caller's API keys. */
export interface ChangeKey {
  readonly kind: "changeKey";
  readonly provenance: Provenance;
  /** "make" creates a caller's first key, "rotate" adds another, and "end" revokes all of them at once. */
  readonly action: (typeof KEY_ACTIONS)[number];
  readonly name: string;
  /** The new key's SHA-256, in hexadecimal; "" if there is no new key. */
  readonly digest: string;
  /** How long the older keys keep working after a rotation. */
  readonly overlapMs: number;
  /** This and the following fields stay unchanged if absent. */
  readonly newName?: string;
  readonly role?: string;
  readonly limits?: LimitChanges;
}

/** An absent limit stays unchanged. */
export type LimitChanges = Partial<KeyLimits>;

export interface KeyChanged {
  readonly kind: "keyChanged";
  readonly name: string;
  readonly role: string;
  readonly limits: KeyLimits;
}

/** The most callers with API keys. All keys are stored in one row and kept in memory. */
const HOLDERS_MAX = 1000;
/** The maximum number of keys that one caller can have at a time. */
const KEYS_MAX = 10;

/** Replaces one caller in the key ring, which is the list of all callers and their API keys. */
function applyChange(state: SequenceState, command: ChangeKey, context: CommandContext): KeyChanged | Refused {
  const ring = state.keyRing();
  const before = ring.holders.find(({ name }) => name === command.name);
  const changed =
    command.action === "make" ? newHolder(ring, command) : before && changedHolder(ring, before, command, context);
  if (changed === undefined) return refused("NOT_FOUND", "name", "unknownCaller", { name: command.name });
  if (isRefused(changed)) return changed;
  // A caller's limits must fit its role. Only check that if the command sets a role or limits. An earlier version may
  // have stored limits that are now invalid, and it must still be possible to rotate or revoke those keys.
  const isLimited = command.role !== undefined || command.limits !== undefined;
  const refusal = isLimited ? limitsRefusal(changed.role, changed.limits) : undefined;
  if (refusal !== undefined) return refusal;
  const holder = { ...changed, changedAt: context.time, changedBy: command.provenance.principal };
  const keys = command.digest === "" ? holder.keys : [...holder.keys, { digest: command.digest, madeAt: context.time }];
  const others = withRoom(ring.holders.filter((other) => other !== before));
  // Once a caller other than an administrator has had a key, the ring is closed: calls without a key are rejected.
  const isClosed = ring.isClosed || holder.role !== ADMINISTRATOR;
  state.putKeyRing(new KeyRing([...others, { ...holder, keys }], isClosed));
  state.indexAudit(CLUSTER, context.index);
  const { name, role, limits } = holder;
  return { kind: "keyChanged", name, role, limits };
}

/**
 * If the list is full, drops one caller whose keys were all revoked. Until then such callers are kept, so that a new
 * key under the same name continues the same identity.
 */
function withRoom(holders: readonly KeyHolder[]): readonly KeyHolder[] {
  const ended = holders.length < HOLDERS_MAX ? undefined : holders.find(hasNoKey);
  return ended === undefined ? holders : holders.filter((holder) => holder !== ended);
}

function hasNoKey({ keys }: KeyHolder): boolean {
  return keys.length === 0;
}

type Changed = Omit<KeyHolder, "changedAt" | "changedBy">;

/** The caller that the action "make" creates. `applyChange` adds its key. */
function newHolder(ring: KeyRing, { name, digest, role = "", limits: given }: ChangeKey): Changed | Refused {
  const limits = { ...NO_LIMITS, ...given };
  if (digest === "" || role === "") return invalid("name", "newKeyIncomplete");
  if (ring.holders.length >= HOLDERS_MAX && !ring.holders.some(hasNoKey)) {
    return refused("CONFLICT", "", "tooManyCallers", { max: HOLDERS_MAX });
  }
  const former = ring.holders.find((holder) => holder.name === name && hasNoKey(holder));
  const refusal = former === undefined ? nameRefusal(ring, name) : undefined;
  return refusal ?? keyTaken(ring, digest) ?? { name, role, limits, formerNames: former?.formerNames ?? [], keys: [] };
}

/** An existing caller after the action "end", "rotate" or "change". `applyChange` adds any new key. */
function changedHolder(
  ring: KeyRing,
  before: KeyHolder,
  command: ChangeKey,
  { steadyTime }: CommandContext,
): Changed | Refused {
  const { action, digest, overlapMs, newName = before.name, role = before.role } = command;
  const limits = { ...before.limits, ...command.limits };
  if (action === "end") return { ...before, keys: [] };
  const unexpired = before.keys.filter((key) => !hasEnded(key, steadyTime));
  if (action === "rotate") {
    if (digest === "") return invalid("name", "rotationIncomplete");
    const keys = overlapMs === 0 ? [] : unexpired.map((key) => endingBy(key, steadyTime + overlapMs));
    if (keys.length >= KEYS_MAX) return refused("CONFLICT", "", "tooManyApiKeys", { name: before.name, max: KEYS_MAX });
    return keyTaken(ring, digest) ?? { ...before, keys };
  }
  const updated = { ...before, role, limits, keys: unexpired };
  if (newName === before.name) return updated;
  const owner = ring.named(newName);
  if (owner !== undefined && owner !== before) return nameRefusal(ring, newName) ?? updated;
  const formerNames = [...before.formerNames, before.name].filter((name) => name !== newName);
  return { ...updated, name: newName, formerNames };
}

/** The key, set to expire at `time` unless it expires sooner. */
function endingBy(key: HeldKey, time: number): HeldKey {
  return { ...key, endsAt: Math.min(key.endsAt ?? time, time) };
}

function nameRefusal(ring: KeyRing, name: string): Refused | undefined {
  const owner = ring.named(name);
  if (owner === undefined) return undefined;
  if (owner.name === name) return refused("CONFLICT", "name", "nameTaken", { name });
  return refused("CONFLICT", "name", "formerNameTaken", { name, owner: owner.name });
}

function keyTaken(ring: KeyRing, digest: string): Refused | undefined {
  const isTaken = ring.holders.some(({ keys }) => keys.some((key) => keyIdOf(key.digest) === keyIdOf(digest)));
  return isTaken ? refused("CONFLICT", "", "apiKeyTaken") : undefined;
}

const AUDIT_FIELDS = { action: "text", name: "text", change: "settings" } as const;

export const CHANGE_KEY: CommandKind<ChangeKey, KeyChanged, typeof AUDIT_FIELDS> = {
  result: "keyChanged",
  toMessage: ({ limits, ...command }) => ({ ...command, limits: limits && changesMessage(limits) }),
  fromMessage: (message, provenance) => ({
    kind: "changeKey",
    provenance,
    ...message,
    action: message.action as ChangeKey["action"],
    newName: message.newName,
    role: message.role,
    limits: message.limits && changesIn(message.limits),
  }),
  apply: applyChange,
  toRecord: ({ name, role, limits }) => ({ name, role, limits: stored(limits) }),
  fromRecord: ({ name, role, limits = NO_LIMITS }) => ({ kind: "keyChanged", name, role, limits }),
  audit: {
    fields: AUDIT_FIELDS,
    detailsOf: (_record, { action, name, newName, role, limits }) => {
      const change = {
        ...(newName === undefined ? {} : { newName }),
        ...(role === undefined ? {} : { role }),
        ...limits,
      };
      return { action, name, change: Object.keys(change).length === 0 ? undefined : change };
    },
  },
};

function stored(limits: KeyLimits) {
  return { ...limits, prefixes: [...limits.prefixes], sites: [...limits.sites] };
}

function changesMessage({ prefixes, sites, callsPerMinute }: LimitChanges): LimitChangesMessage {
  return {
    prefixes: prefixes && { names: [...prefixes] },
    sites: sites && { names: [...sites] },
    callsPerMinute,
  };
}

function changesIn({ prefixes, sites, callsPerMinute }: LimitChangesMessage): LimitChanges {
  return {
    ...(prefixes === undefined ? {} : { prefixes: prefixes.names }),
    ...(sites === undefined ? {} : { sites: sites.names }),
    ...(callsPerMinute === undefined ? {} : { callsPerMinute }),
  };
}
