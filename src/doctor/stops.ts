import { type Api, isUnsupported } from "../api-calls/calls.js";
import { type Finding, parseSamples } from "./diagnose.js";
import { unchecked } from "./finding.js";
import type { NodeReport } from "./node-report.js";

const SHOWN_MAX = 20;
const RUNS_OUT = "FolioNumbersRunOut";

/**
 * Reports the sequences that will soon reject draws, because their numbers run out, their validity ends, or a future
 * date blocks them. The node finds them and supplies the advice.
 * @param notes receives a line if the node hasn't finished its first check, which isn't a problem
 */
export async function readStops(
  api: Api,
  reports: readonly NodeReport[],
  notes: string[] = [],
): Promise<readonly Finding[]> {
  try {
    const { warnings, complete, checked_at: checkedAt } = await api.call("listWarnings", {});
    const findings = warnings.slice(0, SHOWN_MAX).map(({ prefix, scope_key: scopeKey, kind, problem, remedy }) => ({
      about: `sequence ${prefix}${scopeKey === "" ? "" : `, ${scopeKey.replace("_", " ").replace("=", " ")}`}`,
      problem,
      remedy,
      ...(kind !== "future_date" && { alert: kind === "validity" ? "FolioValidityEnds" : RUNS_OUT }),
    }));
    if (checkedAt === null) notes.push("the node is still checking what will stop soon: try again in a minute");
    if (checkedAt === null || (complete && warnings.length <= SHOWN_MAX)) return findings;
    const more = `${complete ? "" : "more than "}${warnings.length - findings.length}`;
    const problem = `${more} other counters or sequences will stop soon, or have stopped`;
    return [...findings, { about: "the cluster", problem, remedy: "list them with GET /api/v1/warnings" }];
  } catch (error) {
    if (isUnsupported(error)) return fromMetrics(reports);
    return [unchecked("what will stop soon", error)];
  }
}

const USED_SHARE_MAX = 0.9;

/** The fallback for nodes before 0.12.0, which have no `listWarnings`. Their metric doesn't name the tenant or site. */
function fromMetrics(reports: readonly NodeReport[]): readonly Finding[] {
  const samples = reports.flatMap(({ metrics }) => parseSamples(metrics, "sequence_range_used_ratio"));
  const fullestLast = samples.filter(({ value }) => value >= USED_SHARE_MAX).sort((a, b) => a.value - b.value);
  return [...new Map(fullestLast.map(({ labels, value }) => [labels["prefix"], value]))].map(([prefix, value]) => ({
    about: `sequence ${prefix}`,
    problem: `${Math.floor(value * 100)} % of the numbers up to its maximum are used`,
    remedy: `raise the maximum with folio config set ${prefix} --maximum NUMBER, or that of the tenant's copy`,
    alert: RUNS_OUT,
  }));
}
