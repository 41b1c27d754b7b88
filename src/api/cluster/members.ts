import { type Static, Type } from "typebox";
import type { MembershipChange, MembershipOutcome } from "../backend.js";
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
import { nullableInteger } from "../schema/responses.js";

/** Endpoints that change the cluster's members and its leader. */

const PORT_MAX = 65_535;

const membershipAnswer = Type.Object({
  message: Type.String(),
  leader_id: nullableInteger,
  members: Type.Array(Type.Object({ id: Type.Integer(), kind: Type.String(), address: Type.String() })),
});
const shared = {
  access: "administrator",
  tag: "administration",
  response: membershipAnswer,
  // Waiting for a node that is still starting takes longer than the usual idle timeout.
  extraTimeoutMs: 20_000,
} as const;
const example = { response: membershipExample };

async function change(wanted: MembershipChange, { administration, caller, writeOptions }: RestContext) {
  const { principal, requestId } = caller;
  return answerOf(
    wanted,
    await administration.changeMembers(wanted, writeOptions?.deadlineMs, { principal, requestId }),
  );
}

export const ADD_MEMBER = defineEndpoint({
  ...shared,
  name: "addMember",
  route: "POST /cluster/members",
  summary: "Add the node at this address as a learner; with voter, promote it once it has caught up",
  request: { id: nodeIdField, address: peerAddressField, voter: Type.Optional(flagField) },
  example: { ...example, request: memberExample },
  handler: ({ id, address, voter = false }, context) =>
    change({ kind: "add", id, address: withSoundPort(address), voter }, context),
});

export const PROMOTE_MEMBER = defineEndpoint({
  ...shared,
  name: "promoteMember",
  route: "POST /cluster/members/:id/promote",
  summary: "Make a learner that has caught up a voter",
  request: { id: nodeIdText },
  example,
  handler: ({ id }, context) => change({ kind: "promote", id: idOf(id) }, context),
});

export const REMOVE_MEMBER = defineEndpoint({
  ...shared,
  name: "removeMember",
  route: "DELETE /cluster/members/:id",
  summary: "Remove a node, even the leader; with final, it can't rejoin by itself",
  request: { id: nodeIdText, final: Type.Optional(flagField) },
  example,
  handler: ({ id, final }, context) => change({ kind: final === true ? "retire" : "remove", id: idOf(id) }, context),
});

export const DISMISS_CLUSTER = defineEndpoint({
  ...shared,
  name: "dismissCluster",
  route: "POST /cluster/dismiss",
  summary: "Resume issuing numbers although an older cluster at the same addresses has called",
  request: {
    cluster_id: Type.String({ pattern: "^[0-9a-f]{32}$", description: "a cluster id of 32 hexadecimal digits" }),
  },
  example: { ...example, request: { cluster_id: "5f0c2a9e41d7483b9a6e0d1c7b38f254" } },
  handler: ({ cluster_id: clusterId }, context) => change({ kind: "dismiss", clusterId }, context),
});

export const TRUST_MEMBER = defineEndpoint({
  ...shared,
  name: "trustMember",
  route: "POST /cluster/members/:id/trust",
  summary: "Declare a voter's data right, when nodes differ and no majority can decide",
  request: { id: nodeIdText },
  example,
  handler: ({ id }, context) => change({ kind: "trust", id: idOf(id) }, context),
});

export const TRANSFER_LEADERSHIP = defineEndpoint({
  ...shared,
  name: "transferLeadership",
  route: "POST /cluster/leader",
  summary: "Hand leadership over, to the given voter or to the one with the most complete log",
  request: { id: Type.Optional(nodeIdField) },
  example: { ...example, request: { id: 2 } },
  handler: ({ id }, context) => change({ kind: "transfer", id }, context),
});

/** Parses the id in the path. Request fields are never coerced. */
function idOf(text: string): number {
  if (Number(text) > NODE_ID_MAX) throw invalidField("id", NODE_ID_EXPECTED);
  return Number(text);
}

function withSoundPort(address: string): string {
  const port = Number(address.slice(address.lastIndexOf(":") + 1));
  if (port > PORT_MAX) throw invalidField("address", PEER_ADDRESS_EXPECTED);
  return address;
}

function answerOf(change: MembershipChange, outcome: MembershipOutcome): Static<typeof membershipAnswer> {
  if (outcome.kind === "refused") throw new Problem("CONFLICT", outcome.detail);
  if (outcome.kind === "absent") throw new Problem("NOT_FOUND", outcome.detail);
  const { members, leaderId } = outcome;
  return {
    message: messageOf(change, outcome),
    leader_id: leaderId ?? null,
    members: members.map(({ id, kind, address }) => ({ id, kind, address })),
  };
}

function messageOf(change: MembershipChange, done: Extract<MembershipOutcome, { readonly kind: "done" }>): string {
  switch (change.kind) {
    case "add":
    case "promote": {
      const kind = done.members.find(({ id }) => id === change.id)?.kind;
      if (kind === undefined) return `node ${change.id} was added and has been removed since`;
      const pending = change.kind === "add" && change.voter && kind === "learner";
      return `node ${change.id} is a ${kind}${pending ? ", which has not caught up yet: promote it later" : ""}`;
    }
    case "remove":
      return `node ${change.id} is no longer a member`;
    case "retire":
      return `node ${change.id} is not a member, and can't rejoin by itself`;
    case "dismiss":
      return `cluster ${change.clusterId} no longer stops this one`;
    case "trust":
      return `node ${change.id} serves again; replace the data of the nodes that differ from it`;
    case "transfer":
      return done.leaderId === undefined ? "leadership was handed over" : `node ${done.leaderId} leads`;
  }
}
