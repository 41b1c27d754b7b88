import type { Api } from "../calls.js";
import { describeUnfinished, readUnfinished, unfinishedRemedy } from "../import/unfinished.js";
import type { Finding } from "./diagnose.js";

const FINDINGS_MAX = 100;

/** Finds the ends that draws will skip to. Those that were skipped already are gaps, and may stay so for good. */
export async function readOpenEnds(client: Api): Promise<readonly Finding[]> {
  const open = (await readUnfinished(client, {})).filter(({ skipped }) => !skipped);
  const findings = open.slice(0, FINDINGS_MAX).map((end) => ({
    about: `sequence ${end.prefix}`,
    problem: describeUnfinished(end),
    remedy: unfinishedRemedy(end),
  }));
  if (open.length <= FINDINGS_MAX) return findings;
  const problem = `more than ${FINDINGS_MAX} imports are unfinished`;
  return [...findings, { about: "the cluster", problem, remedy: "finish the listed ones, then check again" }];
}
