import { Type } from "typebox";
import type { NextRefusal } from "../../sequence/public/requests.js";

/** The fields by which a status or a preview says in advance that the next draw would be rejected, and why. */
export const refusalProperties = {
  refusal: Type.Union([Type.String(), Type.Null()], {
    description:
      "Why a draw for today, or for a preview's document_date, would be refused, in the words of its error; null if it would succeed. " +
      "Soft closes and document_required depend on the request, and don't count",
  }),
  refusal_code: Type.Union([Type.String(), Type.Null()], { description: "The code of that error, such as EXHAUSTED" }),
};

export function refusalFields(refusal: NextRefusal | undefined) {
  return { refusal: refusal?.detail ?? null, refusal_code: refusal?.code ?? null };
}
