import type { Api } from "../calls.js";
import { errorCode } from "../errors.js";
import { describeUnfinished, readUnfinished, unfinishedRemedy } from "../import/unfinished.js";
import { type Finding, unchecked } from "./finding.js";

const FINDINGS_MAX = 100;

/**
 * Finds the ends that draws will skip to. Those that were skipped already are gaps, and may stay so for good.
 * @param reported the error codes that the caller reports itself
 */
export function readOpenEnds(client: Api, reported: readonly string[] = []): Promise<readonly Finding[]> {
  return findOpenEnds(client).catch((error: unknown) =>
    reported.includes(errorCode(error)) ? [] : [unchecked("for unfinished imports", error)],
  );
}

async function findOpenEnds(client: Api): Promise<readonly Finding[]> {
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
