import type { Body } from "../../admin/responses.js";
import { sentence } from "../format.js";

type Refused = Pick<Body<"getStatus">, "refusal" | "refusal_code">;

/** Why draws fail; undefined if they don't, or if the status only lacked a site or a tenant that a draw would name. */
export function refusalOf(status: Refused | undefined): string | undefined {
  return status?.refusal_code === "VALIDATION_ERROR" ? undefined : (status?.refusal ?? undefined);
}

export function RefusalNote({ status }: { readonly status: Body<"getStatus"> | undefined }) {
  const refusal = refusalOf(status);
  // A deactivated sequence has its own note.
  if (refusal === undefined || status?.is_active !== true) return null;
  return <p class="failure">{sentence(`Draws for today are refused: ${refusal}`)}</p>;
}

/** Stands in a table where a next number would be. */
export function NoNextNumber({ status }: { readonly status: Refused | undefined }) {
  const refusal = refusalOf(status);
  return <span class="aside">{refusal === undefined ? "none" : `none: ${refusal}`}</span>;
}
