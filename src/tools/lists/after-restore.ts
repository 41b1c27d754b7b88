import type { Api } from "../api-calls/calls.js";
import { errorCause } from "../api-calls/errors.js";
import { AN_EXPLANATION } from "./reconciling/findings.js";
import type { Tally } from "./tally.js";

// Advice for `folio import` and `folio reconcile` when a restore has also lost other changes, such as an added range.

/**
 * Detects that a restore may have lost a granted range. Suppose that 501 to 600 was added and used after the backup.
 * The list's 501 then exceeds the restored maximum, and looks like another sequence's number. If the user ignored that
 * row and added the range again later, Folio would issue 501 a second time.
 * @returns the advice; undefined unless the list has numbers above the maximum and the cluster is still paused
 */
export async function findLostRange(client: Api, prefix: string, tally: Tally): Promise<string | undefined> {
  if (tally.countOf("rows", "beyond_maximum") === 0) return undefined;
  if ((await client.call("getCluster", {})).skipping === undefined) return undefined;
  return `the list has numbers above the maximum of ${prefix}, so the restore may have lost their range. Add it with folio config add-range, or raise the maximum, and then import the list. If they belong to another sequence, remove their rows`;
}

/**
 * Extends the error that a node returns if the list has a number that is released in Folio. The node only says to void
 * it. But a real invoice may carry that number, if a restore lost its confirmation or the draw that reused it.
 * @returns undefined for any other error
 */
export function voidAdvice(error: Error): string | undefined {
  if (errorCause(error) !== "listedButReleased") return undefined;
  return `If a real document has this number, as after a restore, keep that document: void the number, record why in ${AN_EXPLANATION}, and import the list without its row. Never draw for that document again, or it gets a second number`;
}
