import type { CommandContext } from "../apply-context.js";
import { EMPTY_SCOPE } from "../definition/template/template.js";
import { findDocumentNumbers } from "../draws/replay.js";
import { numberRenderer } from "../format/render.js";
import { invalid, type Refused, refused } from "../rejection.js";
import { documentFingerprint } from "../state/idempotency-record.js";
import { type NormalForms, normalizedDocument } from "../state/normalize.js";
import type { SequenceState } from "../state/state.js";
import type { Holder } from "./reservation.js";

/** Before this level `document_required` applies to draws only. */
const CONFIRM_NEEDS_DOCUMENT_LEVEL = 6;

/** Why reserved numbers of the sequence cannot be confirmed without a document; undefined if they can. */
export function missingDocument(state: SequenceState, prefix: string, level: number): Refused | undefined {
  if (level < CONFIRM_NEEDS_DOCUMENT_LEVEL || !state.sequence(prefix)?.definition.documentRequired) return undefined;
  return invalid("documentRef", `documentRef is required by ${prefix}: confirm the reservation with the document's id`);
}

/** The document that a reservation is confirmed for. It gets the numbers as if they had been drawn for it. */
export function documentHolder(
  state: SequenceState,
  given: NormalForms & { readonly documentRef: string },
  { level, index }: Pick<CommandContext, "level" | "index">,
): Holder {
  const documentRef = normalizedDocument(given, level);
  const found = (prefix: string) =>
    documentRef === "" ? undefined : findDocumentNumbers(state, { ...given, prefix, scope: EMPTY_SCOPE }, level);
  return {
    documentRef,
    ownsNumbers: ({ prefix, place, ranges }) => {
      if (documentRef === "") return true;
      const drawn = found(prefix);
      const [first] = ranges;
      return (
        drawn?.messageId === `${place.index}-${place.ordinal}` &&
        drawn.ranges.some((range) => first !== undefined && range.first <= first.first && first.last <= range.last)
      );
    },
    refusalToConfirm: (prefix) => {
      if (documentRef === "") return missingDocument(state, prefix, level);
      const drawn = found(prefix);
      if (drawn === undefined) return undefined;
      const number = numberRenderer(drawn.definition, drawn.date, drawn.scope)(drawn.ranges[0]?.first ?? 0);
      return refused("CONFLICT", "documentRef", `the document ${documentRef} has ${number} already`);
    },
    recordNumbers: ({ prefix, scope, documentDate, count, place, time, definitionVersion, epoch, ranges }) => {
      if (documentRef === "") return;
      state.putDocumentDraw(prefix, documentRef, {
        fingerprint: documentFingerprint({ count, scope, documentDate }),
        expiresAt: undefined,
        place: { ...place, time },
        definitionVersion,
        epoch,
        ranges,
        confirmedIndex: index,
      });
    },
  };
}
