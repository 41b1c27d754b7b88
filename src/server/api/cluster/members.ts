import { type Static, Type } from "typebox";
import type { MembershipChange, MembershipOutcome } from "../../../lib/administration.js";
import { defineEndpoint, type RestContext } from "../endpoint/endpoint.js";
import { memberExample, membershipExample } from "../schema/examples.js";
import {
  flagField,
  NODE_ID_EXPECTED,
  NODE_ID_MAX,
  nodeIdField,
  nodeIdText,
  PEER_ADDRESS_EXPECTED,
  peerAddressField,
} from "../schema/fields.js";
import { invalidField, Problem } from "../schema/problem.js";
import { optional, withPurpose } from "../schema/purpose.js";
import { nullableInteger } from "../schema/responses.js";

/** Endpoints that change the cluster's members and its leader. */

const PORT_MAX = 65_535;

const membershipResponse = Type.Object({
  message: Type.String(),
  leader_id: nullableInteger,
  members: Type.Array(
    Type.Object({
      id: Type.Integer(),
      kind: Type.String({ description: "voter or learner" }),
      address: Type.String({ description: "The node's peer address" }),
    }),
  ),
});
const shared = {
  access: "administrator",
  tag: "administration",
  response: membershipResponse,
  // Adding a node waits for it to finish starting, which can take longer than the connection's usual idle timeout.
  extraTimeoutMs: 20_000,
} as const;
const example = { response: membershipExample };

async function change(wanted: MembershipChange, { administration, caller, writeOptions }: RestContext) {
  const { principal, requestId } = caller;
  return toResponse(
    wanted,
    await administration.changeMembers(wanted, writeOptions?.deadlineMs, { principal, requestId }),
  );
}

export const ADD_MEMBER = defineEndpoint({
  ...shared,
  name: "addMember",
  route: "POST /cluster/members",
  summary: "Add a node as a learner; with voter=true, also promote it if it catches up in time",
  request: {
    id: withPurpose(nodeIdField, "The new node"),
    address: withPurpose(peerAddressField, "The address at which the other nodes reach the new node"),
    voter: optional(
      flagField,
      "Also promote the node if it catches up during this call. Otherwise it stays a learner until you promote it",
    ),
  },
  example: { ...example, request: memberExample },
  handler: ({ id, address, voter = false }, context) =>
    change({ kind: "add", id, address: requireValidPort(address), voter }, context),
});

export const PROMOTE_MEMBER = defineEndpoint({
  ...shared,
  name: "promoteMember",
  route: "POST /cluster/members/:id/promote",
  summary: "Promote a learner to a voter; the learner must have caught up",
  request: { id: withPurpose(nodeIdText, "The learner to promote") },
  example,
  handler: ({ id }, context) => change({ kind: "promote", id: parseNodeId(id) }, context),
});

export const REMOVE_MEMBER = defineEndpoint({
  ...shared,
  name: "removeMember",
  route: "DELETE /cluster/members/:id",
  summary: "Remove a node, even the leader; with final=true, it can't rejoin automatically",
  request: {
    id: withPurpose(nodeIdText, "The node to remove"),
    final: optional(
      flagField,
      "Prevent this node id from rejoining automatically. Also works for a node that was removed earlier",
    ),
  },
  example,
  handler: ({ id, final }, context) =>
    change({ kind: final === true ? "retire" : "remove", id: parseNodeId(id) }, context),
});

export const DISMISS_CLUSTER = defineEndpoint({
  ...shared,
  name: "dismissCluster",
  route: "POST /cluster/dismiss",
  summary: "Ignore an older cluster that was detected at this cluster's addresses, and resume issuing numbers",
  request: {
    cluster_id: withPurpose(
      Type.String({ pattern: "^[0-9a-f]{32}$", description: "a cluster id of 32 hexadecimal digits" }),
      "The id of the older cluster that was detected at the same addresses, as reported by /ready",
    ),
  },
  example: { ...example, request: { cluster_id: "5f0c2a9e41d7483b9a6e0d1c7b38f254" } },
  handler: ({ cluster_id: clusterId }, context) => change({ kind: "dismiss", clusterId }, context),
});

export const TRUST_MEMBER = defineEndpoint({
  ...shared,
  name: "trustMember",
  route: "POST /cluster/members/:id/trust",
  summary: "Mark one voter's data as authoritative when nodes have diverged and no majority agrees",
  request: { id: withPurpose(nodeIdText, "The voter whose data is right") },
  example,
  handler: ({ id }, context) => change({ kind: "trust", id: parseNodeId(id) }, context),
});

export const TRANSFER_LEADERSHIP = defineEndpoint({
  ...shared,
  name: "transferLeadership",
  route: "POST /cluster/leader",
  summary: "Transfer leadership to the given voter or to a near one that is up to date",
  request: {
    id: optional(nodeIdField, "The new leader. Without it, the leader chooses a near voter that is up to date"),
  },
  example: { ...example, request: { id: 2 } },
  handler: ({ id }, context) => change({ kind: "transfer", id }, context),
});

/** Parses a node id from the path, where it arrives as text. */
function parseNodeId(text: string): number {
  if (Number(text) > NODE_ID_MAX) throw invalidField("id", NODE_ID_EXPECTED);
  return Number(text);
}

function requireValidPort(address: string): string {
  const port = Number(address.slice(address.lastIndexOf(":") + 1));
  if (port > PORT_MAX) throw invalidField("address", PEER_ADDRESS_EXPECTED);
  return address;
}

function toResponse(change: MembershipChange, outcome: MembershipOutcome): Static<typeof membershipResponse> {
  if (outcome.kind === "refused") throw new Problem("CONFLICT", outcome.detail, { kind: outcome.cause });
  if (outcome.kind === "absent") throw new Problem("NOT_FOUND", outcome.detail);
  const { members, leaderId } = outcome;
  return {
    message: describeOutcome(change, outcome),
    leader_id: leaderId ?? null,
    members: members.map(({ id, kind, address }) => ({ id, kind, address })),
  };
}

function describeOutcome(
  change: MembershipChange,
  done: Extract<MembershipOutcome, { readonly kind: "done" }>,
): string {
  switch (change.kind) {
    case "add":
    case "promote": {
      const kind = done.members.find(({ id }) => id === change.id)?.kind;
      if (kind === undefined) return `node ${change.id} was added, but has since been removed`;
      const pending = change.kind === "add" && change.voter && kind === "learner";
      return `node ${change.id} is a ${kind}${pending ? ", which has not caught up yet: promote it later" : ""}`;
    }
    case "remove":
      return `node ${change.id} is no longer a member`;
    case "retire":
      return `node ${change.id} is not a member, and from now on it can't rejoin automatically`;
    case "dismiss":
      return `the older cluster ${change.clusterId} is now ignored and no longer stops this cluster from issuing numbers`;
    case "trust":
      return `node ${change.id} is serving requests again; replace the data of the nodes that differ from it`;
    case "transfer":
      return done.leaderId === undefined ? "leadership was transferred" : `node ${done.leaderId} is the leader`;
  }
}
