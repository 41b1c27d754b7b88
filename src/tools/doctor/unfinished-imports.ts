import type { Api } from "../api-calls/calls.js";
import { errorCode } from "../api-calls/errors.js";
import { describeUnfinished, readUnfinished, unfinishedRemedy } from "../lists/unfinished.js";
import { type Finding, unchecked } from "./finding.js";

const FINDINGS_MAX = 100;

/**
 * Reports the unfinished imports that will make a draw skip numbers. If an import of 1 to 500 stopped at 200, the next
 * draw gets 501. Once that has happened, the missing numbers are ordinary gaps and are no longer reported.
 * @param reported the error codes to ignore, because the caller reports them itself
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
