import type { Member } from "../api-calls/responses.js";
import type { Finding } from "./finding.js";

/**
 * Notices a cluster that looks scaled down without `folio members resize`: three or five voters run, and only those
 * with the highest ids are missing. They still count toward the majority.
 *
 * @param nodes in ascending order of id
 */
export function checkScaleDown(nodes: readonly Member[]): readonly Finding[] {
  const voters = nodes.filter(({ kind }) => kind === "voter");
  const size = voters.filter(({ reachable }) => reachable).length;
  // How many more voters may fail before the majority is lost.
  const spare = size - (Math.floor(voters.length / 2) + 1);
  const gone = voters.slice(size);
  if (size % 2 === 0 || spare < 0 || gone.length === 0 || gone.some(({ reachable }) => reachable)) return [];
  const tolerated = spare === 0 ? "no further failure" : `only ${spare} more`;
  return [
    {
      about: "the cluster",
      problem: `${size} of ${voters.length} voters are reachable, so ${tolerated} can be tolerated`,
      remedy: `if you scaled the cluster down, run folio members resize ${size}; otherwise start the missing nodes`,
    },
  ];
}
