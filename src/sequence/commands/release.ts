import type { CommandContext } from "../apply-context.js";
import type { CommandKind } from "../command-kind.js";
import { EMPTY_SCOPE } from "../definition/template/template.js";
import { isRefused, type Refused } from "../refusal.js";
import { findCallByKey, keyLimitRefusal, keyMismatch, rememberUnderKey } from "../retries/keys.js";
import { type NumberRef, settleNumber } from "../settlement/number.js";
import { type ReservationRef, settleReservation } from "../settlement/reservation.js";
import {
  SETTLED_FIELDS,
  type Settlement,
  settledRecord,
  settlementDetails,
  settlementOf,
} from "../settlement/result.js";
import type { DrawnSite } from "../state/api-keys.js";
import type { KeyedCall } from "../state/idempotency-record.js";
import type { Provenance } from "../state/provenance.js";
import type { SequenceState } from "../state/state.js";

/** Gives unused numbers back: to be drawn again, or as gaps with a reason. */
export interface Release extends NumberRef, DrawnSite, ReservationRef {
  readonly kind: "release";
  readonly provenance: Provenance;
  readonly prefix: string;
  /** "" if the number is not named through a reservation. */
  readonly reservation: string;
  readonly reason: string;
  /** Only for a release that names a number. */
  readonly idempotencyKey?: string | undefined;
}

export interface Released extends Settlement {
  readonly kind: "released";
}

function applyRelease(state: SequenceState, release: Release, context: CommandContext): Released | Refused {
  const { idempotencyKey = "" } = release;
  if (idempotencyKey !== "") return releaseOnce(state, { ...release, idempotencyKey }, context);
  const settlement =
    release.reservation === ""
      ? settleNumber(state, release, "released", context)
      : settleReservation(state, release, "released", context);
  return isRefused(settlement) ? settlement : { kind: "released", ...settlement };
}

/** A retry with the same key returns the first result, so it can't release a number that was drawn again meanwhile. */
function releaseOnce(
  state: SequenceState,
  release: Release & { readonly idempotencyKey: string },
  context: CommandContext,
): Released | Refused {
  const { prefix, period, scopeKey, counter = 0, reason } = release;
  const call: KeyedCall = { ...release, operation: "release", scope: EMPTY_SCOPE, documentRef: "" };
  // The fields that a retry must repeat. The text is compared with stored ones, so its layout must not change.
  const fingerprint = JSON.stringify([period, scopeKey, String(counter), "", reason]);
  const earlier = findCallByKey(state, call, context)?.record;
  if (earlier !== undefined) {
    if (earlier.call !== call.operation || earlier.fingerprint !== fingerprint) return keyMismatch();
    const { epoch, ranges } = earlier;
    const settlement = { prefix, period, epoch, scopeKey, ranges, written: undefined, drawn: false, earlier: [] };
    return { kind: "released", ...settlement, repeated: true };
  }
  const full = keyLimitRefusal(state, release.idempotencyKey, context);
  if (full !== undefined) return full;
  const settlement = settleNumber(state, release, "released", context);
  if (isRefused(settlement)) return settlement;
  const { epoch, ranges } = settlement;
  const place = { index: context.index, ordinal: context.ordinal, time: context.time };
  const record = { fingerprint, expiresAt: undefined, place, definitionVersion: 0, epoch, ranges };
  rememberUnderKey(state, call, record, context);
  return { kind: "released", ...settlement };
}

const AUDIT_FIELDS = { ...SETTLED_FIELDS, reservation: "text", reason: "text" } as const;

export const RELEASE: CommandKind<Release, Released, typeof AUDIT_FIELDS> = {
  result: "released",
  toMessage: ({ idempotencyKey = "", ...release }) => ({ ...release, counter: release.counter, idempotencyKey }),
  fromMessage: (message, provenance) => ({
    kind: "release",
    provenance,
    ...message,
    counter: message.counter,
    date: message.date,
    epoch: message.epoch,
    idempotencyKey: message.idempotencyKey || undefined,
  }),
  apply: applyRelease,
  toRecord: settledRecord,
  fromRecord: (record, _command, _place, history) => ({ kind: "released", ...settlementOf(record, history) }),
  audit: {
    fields: AUDIT_FIELDS,
    detailsOf: (record, { reservation, reason }) => {
      const details = settlementDetails(record);
      return details && { ...details, reservation, reason };
    },
  },
};
