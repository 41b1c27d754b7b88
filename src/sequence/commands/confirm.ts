import type { CommandContext } from "../apply-context.js";
import { SKIP_FIELDS, skipDetails } from "../bounds/bounds.js";
import type { CommandKind } from "../command-kind.js";
import { EMPTY_SCOPE } from "../definition/template/template.js";
import { invalid, isRefused, type Refused } from "../refusal.js";
import { type NumberRef, settleNumber } from "../settlement/number.js";
import { documentHolder, type ReservationRef, settleReservation } from "../settlement/reservation.js";
import {
  SETTLED_FIELDS,
  type Settlement,
  settledRecord,
  settlementDetails,
  settlementOf,
} from "../settlement/result.js";
import type { DrawnSite } from "../state/api-keys.js";
import { type NormalForms, normalForms } from "../state/normalize.js";
import type { Provenance } from "../state/provenance.js";
import { recordedStep } from "../state/series.js";
import type { SequenceState } from "../state/state.js";

/** Marks numbers as permanently used: a whole reservation, one of its numbers, or any drawn number. */
export interface Confirm extends NumberRef, DrawnSite, ReservationRef, NormalForms {
  readonly kind: "confirm";
  readonly provenance: Provenance;
  readonly prefix: string;
  /** "" if the number is not named through a reservation. */
  readonly reservation: string;
  /** The document that gets the reserved numbers, as if they had been drawn for it. */
  readonly documentRef: string;
}

export interface Confirmed extends Settlement {
  readonly kind: "confirmed";
}

function applyConfirm(state: SequenceState, confirm: Confirm, context: CommandContext): Confirmed | Refused {
  const { reservation, documentRef } = confirm;
  if (reservation === "" && documentRef !== "") return invalid("documentRef", "documentWithoutReservation");
  const settlement =
    reservation === ""
      ? settleNumber(state, confirm, "confirmed", context)
      : settleReservation(state, confirm, "confirmed", context, documentHolder(state, confirm, context));
  return isRefused(settlement) ? settlement : { kind: "confirmed", ...settlement };
}

const AUDIT_FIELDS = {
  ...SETTLED_FIELDS,
  drawn: "flag",
  ...SKIP_FIELDS,
  step: "integer",
  reservation: "text",
  documentRef: "text",
} as const;

/** Many applications confirm every number that they draw, so the fields are written out instead of spread. */
export const CONFIRM: CommandKind<Confirm, Confirmed, typeof AUDIT_FIELDS> = {
  result: "confirmed",
  toMessage: (confirm) => {
    const { composed, decomposed } = normalForms(EMPTY_SCOPE, confirm.documentRef);
    const { prefix, reservation, period, scopeKey, counter, fullNumber, messageId, documentRef, date, epoch } = confirm;
    return {
      prefix,
      reservation,
      period,
      scopeKey,
      counter,
      fullNumber,
      messageId,
      documentRef,
      date,
      epoch,
      composed,
      decomposed,
      drawnSite: confirm.drawnSite,
    };
  },
  fromMessage: (message, provenance) => {
    const {
      prefix,
      reservation,
      period,
      scopeKey,
      counter,
      fullNumber,
      messageId,
      documentRef,
      date,
      epoch,
      composed,
      decomposed,
      drawnSite,
    } = message;
    const confirm = {
      kind: "confirm",
      provenance,
      prefix,
      reservation,
      period,
      scopeKey,
      counter,
      fullNumber,
      messageId,
      documentRef,
      date,
      epoch,
    } as const;
    const withSite = drawnSite === undefined ? confirm : { ...confirm, drawnSite };
    return composed === undefined || decomposed === undefined ? withSite : { ...withSite, composed, decomposed };
  },
  apply: applyConfirm,
  toRecord: settledRecord,
  fromRecord: (record, _command, _place, history) => ({ kind: "confirmed", ...settlementOf(record, history) }),
  audit: {
    fields: AUDIT_FIELDS,
    detailsOf: (record, { prefix, reservation, documentRef }, _place, history) => {
      const details = settlementDetails(record);
      if (details === undefined) return undefined;
      // `drawn`: this confirmed a late-binding reservation, which held no numbers and only drew them now.
      const step = record.drawn ? recordedStep(history.definitionVersion(prefix, record.definitionVersion)) : undefined;
      const skip = skipDetails(record, () => history.definitionVersion(prefix, record.definitionVersion));
      return {
        period: details.period,
        epoch: details.epoch,
        scopeKey: details.scopeKey,
        ranges: details.ranges,
        drawn: record.drawn || undefined,
        skipped: skip.skipped,
        notGranted: skip.notGranted,
        expired: skip.expired,
        reason: skip.reason,
        step,
        reservation,
        documentRef,
      };
    },
  },
};
