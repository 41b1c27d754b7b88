import type { CommandContext } from "../apply-context.js";
import type { CommandKind } from "../command-kind.js";
import { daysFromCivil } from "../definition/civil-date.js";
import { dayText } from "../definition/closed-periods.js";
import { periodOf } from "../definition/period.js";
import { localDate } from "../definition/time-zone.js";
import { dateOf } from "../draws/select-series.js";
import type { Rules } from "../levels.js";
import { type Refused, refused } from "../rejection.js";
import { parseFingerprint } from "../retries/earlier-draw.js";
import { correctedDay } from "../slots/slot-dates.js";
import { markOf } from "../slots/slots.js";
import { messageIdOf } from "../state/idempotency-record.js";
import { normalizedDocument } from "../state/normalize.js";
import type { Provenance } from "../state/provenance.js";
import { scopeKeyOf } from "../state/series-identity.js";
import type { SequenceState } from "../state/state.js";

/** Adds an explanation to a sequence's records. It changes nothing else. */
export interface Explain {
  readonly kind: "explain";
  readonly provenance: Provenance;
  readonly prefix: string;
  readonly reason: string;
  /** The document that it is about; "": the sequence as a whole. */
  readonly documentRef: string;
}

export interface Explained {
  readonly kind: "explained";
  /** The record's message id. */
  readonly messageId: string;
  /** The date of the explained document, YYYY-MM-DD: the explanation appears in that period's report. */
  readonly documentDate?: string | undefined;
}

function applyExplain(
  state: SequenceState,
  { prefix, documentRef }: Explain,
  context: CommandContext,
): Explained | Refused {
  const sequence = state.sequence(prefix);
  if (sequence === undefined) return refused("NOT_FOUND", "prefix", "noSequence", { prefix });
  state.indexAudit(prefix, context.index);
  if (documentRef !== "") state.indexExplanation(prefix, context.index);
  const day = context.rules.monthIndex ? documentDay(state, prefix, documentRef, context.rules) : undefined;
  state.dates.touch(day ?? daysFromCivil(localDate(context.time, sequence.definition.zoneTransitions)));
  return {
    kind: "explained",
    messageId: messageIdOf(context),
    ...(day !== undefined && { documentDate: dayText(day) }),
  };
}

/** The date of a document's latest draw, even if its numbers were voided since; undefined if it never had one. */
function documentDay(state: SequenceState, prefix: string, documentRef: string, rules: Rules): number | undefined {
  const record =
    state.documentDraw(prefix, normalizedDocument({ documentRef }, rules)) ?? state.documentDraw(prefix, documentRef);
  if (record === undefined) return undefined;
  const definition = state.definitionVersion(prefix, record.definitionVersion);
  const { documentDate, scope } = parseFingerprint(record.fingerprint);
  const date = dateOf(definition, documentDate, record.place.time);
  if (date === undefined) return undefined;
  const newest = state.series(prefix, periodOf(date, definition), scopeKeyOf(definition.scope, scope));
  const series = newest && state.validEpoch(newest, record.epoch);
  const counter = record.ranges[0]?.first ?? 0;
  const corrected = series && correctedDay(state, series, counter, markOf(state, series, counter));
  return corrected ?? daysFromCivil(date);
}

const AUDIT_FIELDS = { reason: "text", documentRef: "text", documentDate: "text" } as const;

export const ANNOTATE: CommandKind<Explain, Explained, typeof AUDIT_FIELDS> = {
  result: "explained",
  needs: "explanations",
  toMessage: (command) => command,
  fromMessage: (message, provenance) => ({ kind: "explain", provenance, ...message }),
  apply: applyExplain,
  toRecord: ({ documentDate }) => ({ documentDate }),
  fromRecord: ({ documentDate }, _command, place) => ({
    kind: "explained",
    messageId: messageIdOf(place),
    ...(documentDate && { documentDate }),
  }),
  audit: {
    fields: AUDIT_FIELDS,
    detailsOf: ({ documentDate }, { reason, documentRef }) => ({ reason, documentRef, documentDate }),
  },
};
