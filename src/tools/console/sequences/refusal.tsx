import type { Body } from "../../api-calls/responses.js";
import { sentence } from "../format.js";

type Refused = Pick<Body<"getStatus">, "refusal" | "refusal_code" | "paused">;

/**
 * Why the sequence refuses draws, or undefined if it doesn't. A VALIDATION_ERROR doesn't count: it only means that the
 * status request named no site or tenant, which a real draw would supply.
 */
export function refusalOf(status: Refused | undefined): string | undefined {
  return status?.refusal_code === "VALIDATION_ERROR" ? undefined : (status?.refusal ?? undefined);
}

export function RefusalNote({ status }: { readonly status: Body<"getStatus"> | undefined }) {
  const refusal = refusalOf(status);
  // A deactivated sequence has its own note, and so has the pause after a restore.
  if (refusal === undefined || status?.is_active !== true || status.paused) return null;
  return <p class="failure">{sentence(`Draws for today are refused: ${refusal}`)}</p>;
}

/** The table cell for a sequence that has no next number, with the reason if there is one. */
export function NoNextNumber({ status }: { readonly status: Refused | undefined }) {
  const refusal = refusalOf(status);
  // The page's notice explains the pause, so that each row needn't.
  if (status?.paused) return <span class="aside">none: draws are paused</span>;
  return <span class="aside">{refusal === undefined ? "none" : `none: ${refusal}`}</span>;
}
