import type { Configuration, NodeId } from "./types.js";

export function voterIds(configuration: Configuration): NodeId[] {
  return configuration.members.filter((member) => member.kind === "voter").map((member) => member.id);
}

export function isVoter(configuration: Configuration, id: NodeId): boolean {
  return configuration.members.some((member) => member.id === id && member.kind === "voter");
}

export function isSameConfiguration(a: Configuration, b: Configuration): boolean {
  return (
    a.clusterId === b.clusterId &&
    a.members.length === b.members.length &&
    a.members.every((member, index) => {
      const { id, kind, storeId, address } = member;
      const same = b.members[index];
      return same?.id === id && same.kind === kind && same.storeId === storeId && same.address === address;
    })
  );
}

/** The smallest number of voters such that any two such sets overlap. */
export function majority(voterCount: number): number {
  return Math.floor(voterCount / 2) + 1;
}

/**
 * The greatest value that a majority has reached, given one value per voter: a match index or an acknowledged round.
 * Returns 0 if there are no voters.
 */
export function majorityReached(values: readonly number[]): number {
  if (values.length === 0) return 0;
  const descending = [...values].sort((a, b) => b - a);
  return descending[majority(values.length) - 1] ?? 0;
}

export type VoteTally = "won" | "lost" | "open";

/** Counts the votes of voters only. Other entries in the map are ignored. */
export function tally(voters: readonly NodeId[], votes: ReadonlyMap<NodeId, boolean>): VoteTally {
  let granted = 0;
  let rejected = 0;
  for (const voter of voters) {
    const vote = votes.get(voter);
    if (vote === true) granted++;
    else if (vote === false) rejected++;
  }
  const needed = majority(voters.length);
  if (voters.length > 0 && granted >= needed) return "won";
  return rejected > voters.length - needed ? "lost" : "open";
}
