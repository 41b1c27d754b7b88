import { setTimeout as pause } from "node:timers/promises";
import { Command, InvalidArgumentError, Option } from "@commander-js/extra-typings";
import { FolioError } from "../../../client/error.js";
import { CommandFailure, errorCause } from "../../api-calls/errors.js";
import { exitCode } from "../../api-calls/exit-code.js";
import type { Body, Cluster, Member } from "../../api-calls/responses.js";
import { checkScaleDown } from "../../doctor/scale-down.js";
import { addServerOptions, type ConnectionOptions, connect } from "../base/connection.js";
import { defineCommand } from "../base/define-command.js";
import { nodeId } from "../base/option-values.js";
import { rejectUnknownCommand } from "../base/unknown-command.js";
import { CHECK, checkFirst, LOCAL_WRITE, MEMBERS_WRITE } from "../effects.js";
import { CONNECTED_CODES, READ_CODES, WRITE_CODES } from "../exit-codes.js";
import { type Listing, writeLine, writeListing } from "../output/output.js";
import { type Column, writeRows } from "../output/tables.js";
import { WAIT_MS, waitForMembers } from "./members-wait.js";

const columns: readonly Column[] = [
  ["ID", "id"],
  ["ROLE", "role"],
  ["KIND", "kind"],
  ["REACHABLE", "reachable", (reachable) => (reachable === true ? "yes" : "no")],
  ["TERM", "term"],
  ["LAST", "last_index"],
  ["COMMIT", "commit_index"],
  ["APPLIED", "applied_index"],
  ["MATCH", "match_index"],
  ["BEHIND", "lag"],
  ["PEER", "address"],
  ["REST", "rest_address"],
  ["GRPC", "grpc_address"],
  ["VERSION", "version"],
  ["LEVEL", "newest_level"],
];

/** Long enough for a container to start on a busy machine. */
const ADD_TIMEOUT_MS = 60_000;

const NO_MEMBER = "the node is not a member";
const MEMBER_CHANGE_CODES = {
  ...WRITE_CODES,
  3: NO_MEMBER,
  4: "the cluster rejected the change; the message says why",
};

export function membersCommand() {
  return new Command("members")
    .description("show, add and remove nodes (changes require an administrator)")
    .addCommand(listCommand(), { isDefault: true })
    .addCommand(addCommand())
    .addCommand(promoteCommand())
    .addCommand(removeCommand())
    .addCommand(resizeCommand())
    .addCommand(transferCommand())
    .addCommand(dismissCommand())
    .addCommand(trustCommand())
    .hook("preSubcommand", rejectUnknownCommand);
}

function listCommand() {
  const command = defineCommand("list", {
    effect: CHECK,
    exitCodes: {
      ...READ_CODES,
      0: "success; without --wait, even if the cluster is unhealthy",
      6: "no node responded, or --wait timed out",
    },
  })
    .description(
      "list the nodes with their role, term, log indexes, replication lag, version and newest supported feature level",
    )
    .option(
      "--wait",
      "first wait until every member is ready and has caught up, the voters reach each other, and no node in --server " +
        `is still joining (timeout: ${WAIT_MS / 1000} s, or --deadline)`,
    )
    .addOption(
      new Option("--voters <count>", "wait as with --wait, and also until there are at least this many voters")
        .argParser(voterCount)
        .implies({ wait: true }),
    );
  return addServerOptions(command, [
    "folio members list",
    "folio members --wait",
    "folio members --wait --voters 3 --deadline 14400000",
    "folio members -o json | jq .leader_id",
  ]).action(async (options) => {
    const body = options.wait
      ? await waitForMembers(options, { voters: options.voters })
      : await connect(options).call("getCluster", {});
    writeListing(options.output, body, { list: "nodes", columns }, () => writeNodes(body));
  });
}

function writeNodes(body: Cluster): void {
  const { nodes, level } = body;
  const leader = body.leader_id ?? "unknown";
  const health = body.healthy ? "healthy" : "not healthy";
  writeLine(
    `cluster ${body.cluster_id}: ${health}, leader ${leader}, term ${body.term}` +
      (level === undefined ? "" : `, level ${level}`),
  );
  writeRows(nodes, columns);
  const unreachable = nodes.filter((node) => !node.reachable).map((node) => node.id);
  if (unreachable.length > 0) writeLine(`not reachable: node ${unreachable.join(", node ")}`);
  // Warns if nodes seem to have been shut down for good without being removed from the cluster.
  for (const { problem, remedy } of checkScaleDown(nodes)) writeLine(`${problem}: ${remedy}`);
  const others = nodes.filter((node) => node.reachable && node.id !== body.node_id);
  const links = nodes.find((node) => node.id === body.node_id)?.links ?? [];
  // Members that count as reachable, although the responding node's own link to them is down.
  const silent = others.filter((node) => links.some(({ id, up }) => id === node.id && !up)).map((node) => node.id);
  if (silent.length > 0) writeLine(`connected, but silent: node ${silent.join(", node ")}`);
  const unready = others.filter((node) => node.ready === false).map((node) => node.id);
  if (unready.length > 0) writeLine(`not ready: node ${unready.join(", node ")}`);
  if (!body.ready) writeLine(`node ${body.node_id} is not ready: ${body.reason}`);
  else if (body.refusal) writeLine(`node ${body.node_id} can't issue numbers: ${body.refusal}`);
}

function addCommand() {
  const command = defineCommand("add", {
    effect: MEMBERS_WRITE,
    exitCodes: {
      ...WRITE_CODES,
      0: "success; even with --voter, the node stays a learner if it doesn't catch up in time",
      4: "the new node didn't respond, or the cluster rejected it; the message says why",
    },
  })
    .description(
      "add a node that was started with PEERS, as a learner (a node started with JOIN joins automatically). " +
        "If the node is still starting, waits up to a minute (or --deadline)",
    )
    .argument("<id>", "the node's NODE_ID", nodeId)
    .argument("<address>", "the node's peer address, as host:port")
    .option("--voter", "promote the node to voter once it has caught up");
  return addServerOptions(command, ["FOLIO_API_KEY=admin-demo folio members add 4 10.0.0.4:7070 --voter"]).action(
    async (id, address, options) => {
      const request = { id, address, voter: options.voter === true };
      writeChange(options, await connect(options, ADD_TIMEOUT_MS).call("addMember", request));
    },
  );
}

function promoteCommand() {
  const command = defineCommand("promote", { effect: MEMBERS_WRITE, exitCodes: MEMBER_CHANGE_CODES })
    .description("turn a learner into a voter")
    .argument("<id>", "the learner", nodeId);
  return addServerOptions(command, ["FOLIO_API_KEY=admin-demo folio members promote 4"]).action(async (id, options) => {
    writeChange(options, await connect(options).call("promoteMember", { id: String(id) }));
  });
}

function removeCommand() {
  const command = defineCommand("remove", {
    effect: MEMBERS_WRITE,
    exitCodes: { ...MEMBER_CHANGE_CODES, 3: `${NO_MEMBER}, and --final wasn't given` },
  })
    .description("remove a node, whether or not it is running")
    .argument("<id>", "the node", nodeId)
    .option(
      "--final",
      "prevent the node from rejoining automatically, even with AUTO_REJOIN; `members add` undoes that",
    );
  return addServerOptions(command, ["FOLIO_API_KEY=admin-demo folio members remove 4 --server 10.0.0.1:8080"]).action(
    async (id, options) => {
      writeChange(options, await connect(options).call("removeMember", { id: String(id), final: options.final }));
    },
  );
}

function dismissCommand() {
  const command = defineCommand("dismiss", {
    effect: checkFirst("doctor"),
    exitCodes: { ...WRITE_CODES, 4: MEMBER_CHANGE_CODES[4] },
  })
    .description(
      "resume issuing numbers after this cluster stopped because it detected an older cluster at the same addresses. " +
        "Use this only if the older cluster's numbers don't matter, because they may be issued again",
    )
    .argument("<cluster-id>", "the id of the older cluster to ignore, as shown by `folio doctor`");
  const example = "FOLIO_API_KEY=admin-demo folio members dismiss 5f0c2a9e41d7483b9a6e0d1c7b38f254";
  return addServerOptions(command, [example]).action(async (clusterId, options) => {
    writeChange(options, await connect(options).call("dismissCluster", { cluster_id: clusterId }));
  });
}

function resizeCommand() {
  const command = defineCommand("resize", {
    // It retries a step whose outcome is unknown until its deadline, so it never exits with 7.
    effect: LOCAL_WRITE,
    exitCodes: {
      ...CONNECTED_CODES,
      4: "a voter that must go is a store that still has shares",
      6: "no node responded, or the size wasn't reached in time; safe to retry",
    },
  })
    .description(
      "resize the cluster by removing the voters with the highest ids, or by waiting for more to join. " +
        `Returns once exactly this many voters are ready, and times out after ${WAIT_MS / 1000} s or --deadline`,
    )
    .argument("<voters>", "the number of voters", voterCount);
  return addServerOptions(command, ["FOLIO_API_KEY=admin-demo folio members resize 3"]).action(
    async (size, options) => {
      const body = await resize(size, options);
      writeListing(options.output, body, { list: "nodes", columns }, () => writeNodes(body));
    },
  );
}

function voterCount(text: string): number {
  if (!/^[1-9]\d?$/.test(text)) throw new InvalidArgumentError("Expected a whole number from 1 to 99.");
  return Number(text);
}

function transferCommand() {
  const command = defineCommand("transfer", { effect: MEMBERS_WRITE, exitCodes: MEMBER_CHANGE_CODES })
    .description("transfer leadership to another node without failing client requests")
    .argument("[id]", "the new leader; default: a near voter that is up to date", nodeId);
  return addServerOptions(command, ["FOLIO_API_KEY=admin-demo folio members transfer 2"]).action(
    async (id, options) => {
      writeChange(options, await connect(options).call("transferLeadership", { id }));
    },
  );
}

function trustCommand() {
  const command = defineCommand("trust", {
    effect: checkFirst("doctor"),
    exitCodes: { ...MEMBER_CHANGE_CODES, 4: "the node's state isn't disputed, or can't be trusted" },
  })
    .description(
      "mark a voter's data as correct when nodes have diverged and no majority agrees. " +
        "Nodes that differ from it stop serving until their data is replaced",
    )
    .argument("<id>", "the node whose data is correct", nodeId);
  return addServerOptions(command, ["FOLIO_API_KEY=admin-demo folio members trust 1"]).action(async (id, options) => {
    writeChange(options, await connect(options).call("trustMember", { id: String(id) }));
  });
}

function writeChange(options: ConnectionOptions, body: Body<"addMember">): void {
  writeListing(options.output, body, MEMBERS, (members) => {
    writeLine(body.message);
    writeRows(members, MEMBERS.columns);
  });
}

const MEMBERS: Listing = {
  list: "members",
  columns: [
    ["ID", "id"],
    ["KIND", "kind"],
    ["PEER", "address"],
  ],
};

const RETRY_PAUSE_MS = 200;
/** Failures that an election or a concurrent change can cause. The next round starts from the members as they are then. */
const TRANSIENT: readonly string[] = ["CONFLICT", "NOT_FOUND", "NOT_EXECUTED", "OUTCOME_UNKNOWN"];

/**
 * Leaves the cluster with exactly `size` ready voters: those with the lowest ids. Each step first waits until all of
 * those are ready. Otherwise, shrinking from 5 to 3 with node 2 down would leave a cluster that can't survive another
 * failure.
 * @returns the leader's view of the resized cluster
 * @throws CommandFailure that says what is missing at the deadline
 */
async function resize(size: number, options: ConnectionOptions): Promise<Cluster> {
  const endsAt = performance.now() + (options.deadline ?? WAIT_MS);
  for (;;) {
    const deadline = Math.max(1, Math.round(endsAt - performance.now()));
    const view = await waitForMembers({ ...options, deadline }, { select: (view) => membersToKeep(view, size) });
    const ids = voters(view).map((voter) => voter.id);
    if (ids.length === size) return view;
    const obstacle =
      ids.length < size
        ? `start ${size - ids.length} more with JOIN or AUTO_REJOIN`
        : await attemptStep(ids, size, view.leader_id ?? 0, options);
    if (obstacle === undefined) continue;
    if (performance.now() + RETRY_PAUSE_MS >= endsAt) {
      throw new CommandFailure(exitCode.notExecuted, `the voters are ${ids.join(", ")}, expected ${size}: ${obstacle}`);
    }
    await pause(RETRY_PAUSE_MS);
  }
}

/** In ascending order of id, as the cluster lists them. */
function voters(view: Cluster): readonly Member[] {
  return view.nodes.filter((member) => member.kind === "voter");
}

/**
 * The members that must be ready before a resize continues: the `size` voters with the lowest ids, and any learner with
 * a lower id than the last of them. Such a learner may be replacing a lost voter, and isn't ready until it has been
 * promoted.
 */
function membersToKeep(view: Cluster, size: number): readonly Member[] {
  const last = voters(view).slice(0, size).at(-1);
  return last === undefined ? [] : view.nodes.slice(0, view.nodes.indexOf(last) + 1);
}

/**
 * Removes the voter with the highest id. If the leader is among those that must go, it transfers the leadership
 * instead.
 * @returns why the step failed for now; undefined if it succeeded
 */
async function attemptStep(voterIds: readonly number[], size: number, leaderId: number, options: ConnectionOptions) {
  const client = connect(options);
  try {
    if (voterIds.indexOf(leaderId) >= size) await client.call("transferLeadership", { id: voterIds[0] });
    else await client.call("removeMember", { id: String(voterIds.at(-1)) });
    return undefined;
  } catch (error) {
    if (errorCause(error) === "memberInUse") throw error;
    if (error instanceof FolioError && TRANSIENT.includes(error.code)) return error.message;
    throw error;
  }
}
