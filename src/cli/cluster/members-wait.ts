import { setTimeout as pause } from "node:timers/promises";
import type { NodeReport } from "../../admin/doctor/node-report.js";
import { CommandFailure } from "../../admin/errors.js";
import { exitCode } from "../../admin/exit-code.js";
import { list, property } from "../../admin/json.js";
import type { ConnectionOptions } from "../base/connection.js";
import { lookAtNodes } from "../doctor/probe-nodes.js";

export const WAIT_MS = 60_000;
const POLL_MS = 200;
const ANSWER_MS = 2000;

/**
 * Waits until every member says itself that it is ready, as in /ready, and has caught up. The leader's list is not enough: it
 * shows a killed node as reachable for another moment.
 *
 * @param select the members to wait for; default: all
 * @returns the leader's view of the cluster
 * @throws CommandFailure that names the missing members
 */
export async function waitForMembers(
  options: ConnectionOptions,
  select = (view: unknown): readonly unknown[] => list(view, "nodes"),
): Promise<unknown> {
  const waitMs = options.deadline ?? WAIT_MS;
  const deadline = performance.now() + waitMs;
  // Under load a follower is always a little behind, so it is measured against the previous round.
  let committed: number | undefined;
  for (;;) {
    const looks = await lookAtNodes(options, { isBrief: true, timeoutMs: ANSWER_MS });
    const views = clusterViews(looks);
    const leader = views.find((view) => property(view, "node_id") === property(view, "leader_id"));
    const commitIndex = leader === undefined ? undefined : Number(property(leader, "commit_index"));
    const view = leader ?? views[0];
    const missing =
      view === undefined
        ? looks.map(failureOf)
        : unreadyMembers(view, select(view), looks, committed ?? commitIndex ?? 0);
    if (leader !== undefined && missing.length === 0) return leader;
    if (performance.now() >= deadline) {
      const reasons = missing.length > 0 ? missing : ["no leader answers"];
      throw new CommandFailure(
        exitCode.notExecuted,
        `not all members are ready after ${waitMs} ms: ${reasons.join("; ")}`,
      );
    }
    committed = commitIndex;
    await pause(POLL_MS);
  }
}

/** @throws CommandFailure if no node answers and one rejects the key, since waiting wouldn't help */
function clusterViews(reports: readonly NodeReport[]): readonly unknown[] {
  const views = reports.flatMap(({ cluster }) => cluster ?? []);
  const refusal = reports.find(({ failure }) => /^it answers 40[13]/.test(failure));
  if (views.length === 0 && refusal !== undefined) throw new CommandFailure(exitCode.forbidden, failureOf(refusal));
  return views;
}

function failureOf({ address, failure }: NodeReport): string {
  return `${address}: ${failure}`;
}

function unreadyMembers(
  view: unknown,
  members: readonly unknown[],
  looks: readonly NodeReport[],
  committed: number,
): readonly string[] {
  const answers = looks.filter(({ cluster }) => property(cluster, "cluster_id") === property(view, "cluster_id"));
  return members.flatMap((member) => {
    const id = property(member, "id");
    const own = answers.find(({ cluster }) => property(cluster, "node_id") === id)?.cluster;
    const fault = own === undefined ? whyAbsent(member, looks) : faultOf(own, member, committed);
    return fault === undefined ? [] : [`node ${id} ${fault}`];
  });
}

function whyAbsent(member: unknown, looks: readonly NodeReport[]): string {
  const look = looks.find(({ address }) => address === property(member, "rest_address"));
  if (look === undefined) return "does not answer";
  if (look.cluster === undefined) return `does not answer at ${failureOf(look)}`;
  return `is not the node at ${look.address}. ${property(look.cluster, "reason")}`.trimEnd();
}

function faultOf(own: unknown, member: unknown, committed: number): string | undefined {
  if (property(own, "ready") !== true) return `is not ready: ${property(own, "reason")}`;
  if (property(member, "reachable") !== true) return "is cut off from other nodes";
  const applied = Number(property(own, "applied_index"));
  return applied >= committed ? undefined : `has applied ${applied} of ${committed} log entries`;
}
