import { Type } from "typebox";
import { DRAWS_PAUSED } from "../../../lib/restore-rule.js";
import type { NextRefusal, Status } from "../../../sequence/public/queries.js";

/** The fields by which a status or a preview says in advance that the next draw would be rejected, and why. */
export const refusalProperties = {
  refusal: Type.Union([Type.String(), Type.Null()], {
    description:
      "Why a draw for today, or for a preview's document_date, would be refused, in the words of its error; null if it would succeed. " +
      "Soft closes and document_required depend on the request, and don't count",
  }),
  refusal_code: Type.Union([Type.String(), Type.Null()], { description: "The code of that error, such as EXHAUSTED" }),
};

export const pausedField = Type.Boolean({ description: "Whether a restore has paused the sequence's draws" });

/** It comes before a sequence's own refusal, as in a draw. */
export const PAUSE: NextRefusal = { code: "NOT_EXECUTED", detail: DRAWS_PAUSED };

type NextDraw = Pick<Status, "nextCounter" | "nextFullNumber" | "refusal">;

/** A status's next number, or the reason why the next draw would be rejected. An import may still move a paused counter. */
export function nextDraw(status: NextDraw & Pick<Status, "isPaused">): NextDraw {
  return status.isPaused ? { nextCounter: undefined, nextFullNumber: undefined, refusal: PAUSE } : status;
}

export function refusalFields(refusal: NextRefusal | undefined) {
  return { refusal: refusal?.detail ?? null, refusal_code: refusal?.code ?? null };
}
