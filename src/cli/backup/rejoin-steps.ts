import type { Member } from "../../raft/core/types.js";
import type { FormerMember, LostMember } from "./lost-member.js";

/** Explains how to start a repaired node so that it gets its former role back. */
export function rejoinSteps({ nodeId, dataDir, join }: LostMember, { member, isAssigned }: FormerMember): string {
  const isLearner = member?.kind === "learner";
  const asBefore = isLearner ? "its HOST, ports, keys and LEAVE" : "JOIN instead of PEERS, its HOST, ports and keys";
  const assigned = isAssigned ? ", under an id that the cluster assigns" : "";
  const variables = [
    `NODE_ID=${isAssigned ? "auto" : nodeId}`,
    `JOIN=${join.join(",")}`,
    ...(isLearner ? ["VOTER=false"] : []),
    `DATA_DIR=${dataDir}`,
  ];
  const steps = `
Start the node (with ${asBefore} as before); ${becomes(member?.kind)}${assigned}:
  ${variables.join(" ")} folio node`;
  // Only founders have PEERS, and they are voters with fixed ids.
  return isLearner || isAssigned ? steps : `${steps}\n${byHand(nodeId, member?.address ?? "HOST:PEER_PORT")}`;
}

function becomes(kind: Member["kind"] | undefined): string {
  switch (kind) {
    case "voter":
      return "it becomes a voter by itself";
    case "learner":
      return "it stays a learner";
    case undefined:
      return "it becomes a voter by itself (with VOTER=false, if it was a learner, it stays one)";
  }
}

/** The steps for a founder, which can't simply add JOIN to its PEERS. */
function byHand(nodeId: number, address: string): string {
  return `
Where PEERS stay in its environment, as a founder's in docker-compose.yml, start it as it is, and let it in through any member:
  FOLIO_API_KEY=KEY folio members add ${nodeId} ${address} --voter --server HOST:PORT`;
}
