import type { Api } from "../api-calls/calls.js";
import { type Finding, unchecked } from "./finding.js";

const SHOWN_MAX = 20;

/**
 * Reports the sequences that will soon reject draws, because their numbers run out, their validity ends, or a future
 * date blocks them. The node finds them and supplies the advice.
 * @param notes receives a line if the node hasn't finished its first check, which isn't a problem
 */
export async function readStops(api: Api, notes: string[] = []): Promise<readonly Finding[]> {
  try {
    const { warnings, complete, checked_at: checkedAt } = await api.call("listWarnings", {});
    const findings = warnings.slice(0, SHOWN_MAX).map(({ prefix, scope_key: scopeKey, kind, problem, remedy }) => ({
      about: `sequence ${prefix}${scopeKey === "" ? "" : `, ${scopeKey.replace("_", " ").replace("=", " ")}`}`,
      problem,
      remedy,
      ...(kind !== "future_date" && { alert: kind === "validity" ? "FolioValidityEnds" : "FolioNumbersRunOut" }),
    }));
    if (checkedAt === null) notes.push("the node is still checking what will stop soon: try again in a minute");
    if (checkedAt === null || (complete && warnings.length <= SHOWN_MAX)) return findings;
    const more = `${complete ? "" : "more than "}${warnings.length - findings.length}`;
    const problem = `${more} other counters or sequences will stop soon, or have stopped`;
    return [...findings, { about: "the cluster", problem, remedy: "list them with GET /api/v1/warnings" }];
  } catch (error) {
    return [unchecked("what will stop soon", error)];
  }
}
