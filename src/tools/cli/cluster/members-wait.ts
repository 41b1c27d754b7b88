import { setTimeout as pause } from "node:timers/promises";
import { describePairs } from "../../../lib/topology.js";
import { CommandFailure } from "../../api-calls/errors.js";
import { exitCode } from "../../api-calls/exit-code.js";
import type { Cluster, Member } from "../../api-calls/responses.js";
import { LinkSurvey } from "../../doctor/links.js";
import type { NodeReport } from "../../doctor/node-report.js";
import type { ConnectionOptions } from "../base/connection.js";
import { probeNodes } from "../doctor/probe-nodes.js";

export const WAIT_MS = 60_000;
const POLL_MS = 200;
const PROBE_TIMEOUT_MS = 2000;

interface WaitTarget {
  /** Selects the only members to wait for. Links and joining nodes are then ignored. */
  readonly select?: (view: Cluster) => readonly Member[];
  /** The least number of voters. */
  readonly voters?: number | undefined;
}

/**
 * Waits until every member reports that it is ready, as in /ready, and has caught up. The leader's list is not enough: it
 * shows a killed node as reachable for another moment, and lacks a node that is about to join. By default, it also waits
 * for the links between the voters.
 *
 * @returns the leader's view of the cluster
 * @throws CommandFailure that names the missing members
 */
export async function waitForMembers(options: ConnectionOptions, { select, voters }: WaitTarget): Promise<Cluster> {
  const waitMs = options.deadline ?? WAIT_MS;
  const deadline = performance.now() + waitMs;
  // The leader's commit index at the previous poll. Under load, a follower never reaches the current one, so it counts
  // as caught up once it has applied this one.
  let committed: number | undefined;
  let wasClear = false;
  const obstacles = (view: Cluster, reports: readonly NodeReport[], index: number) => [
    ...unreadyMembers(view, select?.(view) ?? view.nodes, reports, index),
    ...(select === undefined ? [...missingLinks(view, reports), ...joiningNodes(view, reports)] : []),
    ...missingVoters(view, voters),
  ];
  for (;;) {
    const reports = await probeNodes(options, { isBrief: true, timeoutMs: PROBE_TIMEOUT_MS });
    const views = clusterViews(reports);
    const leader = views.find((view) => view.node_id === view.leader_id);
    const commitIndex = leader?.commit_index;
    const view = leader ?? views[0];
    const missing =
      view === undefined ? reports.map(describeFailure) : obstacles(view, reports, committed ?? commitIndex ?? 0);
    const isClear = leader !== undefined && missing.length === 0;
    // A node that the leader didn't list may have been added before it responded itself, and so no longer says that it
    // is joining. The leader's next response lists it.
    if (isClear && (wasClear || select !== undefined || reports.every((report) => isMember(leader, report))))
      return leader;
    wasClear = isClear;
    if (isClear) continue;
    if (performance.now() >= deadline) {
      const reasons = missing.length > 0 ? missing : ["no leader is reachable"];
      throw new CommandFailure(
        exitCode.notExecuted,
        `not all members are ready after ${waitMs} ms: ${reasons.join("; ")}`,
      );
    }
    committed = commitIndex;
    await pause(POLL_MS);
  }
}

function isMember(view: Cluster, { cluster }: NodeReport): boolean {
  return cluster?.cluster_id === view.cluster_id && view.nodes.some(({ id }) => id === cluster.node_id);
}

/**
 * Reports the nodes that are asking to be added. If a member has the same id, `unreadyMembers` decides: either that member
 * is down and is about to be replaced, or it is up and the other node will never get its place.
 */
function joiningNodes(view: Cluster, reports: readonly NodeReport[]): readonly string[] {
  return reports.flatMap(({ address, cluster, joining }) => {
    const isForeign = cluster !== undefined && cluster.cluster_id !== "" && cluster.cluster_id !== view.cluster_id;
    if (joining === undefined || isForeign || view.nodes.some(({ id }) => id === joining.nodeId)) return [];
    return [`the node at ${address} has not joined yet: ${joining.reason}`];
  });
}

function missingVoters(view: Cluster, least = 0): readonly string[] {
  const count = view.nodes.filter(({ kind }) => kind === "voter").length;
  return count >= least ? [] : [`the cluster has ${count} of ${least} voters`];
}

/** @throws CommandFailure if no node answers and one rejects the key, since waiting wouldn't help */
function clusterViews(reports: readonly NodeReport[]): readonly Cluster[] {
  const views = reports.flatMap(({ cluster }) => cluster ?? []);
  const rejected = reports.find(({ failureStatus }) => failureStatus === 401 || failureStatus === 403);
  if (views.length === 0 && rejected !== undefined)
    throw new CommandFailure(exitCode.forbidden, describeFailure(rejected));
  return views;
}

function describeFailure({ address, failure }: NodeReport): string {
  return `${address}: ${failure}`;
}

function unreadyMembers(
  view: Cluster,
  members: readonly Member[],
  reports: readonly NodeReport[],
  committed: number,
): readonly string[] {
  const sameCluster = reports.filter(({ cluster }) => cluster?.cluster_id === view.cluster_id);
  return members.flatMap((member) => {
    const id = member.id;
    const ownView = sameCluster.find(({ cluster }) => cluster?.node_id === id)?.cluster;
    const fault = ownView === undefined ? whyAbsent(member, reports) : whyNotReady(ownView, member, committed);
    return fault === undefined ? [] : [`node ${id} ${fault}`];
  });
}

/**
 * Reports broken links between voters. Two followers that only reach the leader are both ready, but couldn't elect a
 * new leader if it failed.
 */
function missingLinks(view: Cluster, reports: readonly NodeReport[]): readonly string[] {
  const { topology, voters, running } = new LinkSurvey(view, reports);
  const pairs = topology.brokenPairs(voters.filter((id) => running.includes(id)));
  return pairs.length === 0 ? [] : [`there is no link between ${describePairs(pairs)}`];
}

function whyAbsent(member: Member, reports: readonly NodeReport[]): string {
  const report = reports.find(({ address }) => address === member.rest_address);
  if (report === undefined) return "is unreachable";
  if (report.cluster === undefined) return `is unreachable at ${describeFailure(report)}`;
  return `was expected at ${report.address}, but a different node responded. ${report.cluster.reason}`.trimEnd();
}

function whyNotReady(ownView: Cluster, member: Member, committed: number): string | undefined {
  if (!ownView.ready) return `is not ready: ${ownView.reason}`;
  if (ownView.joining === true) return "is about to become a voter";
  if (!member.reachable) return "can't be reached by the other nodes";
  const applied = ownView.applied_index;
  return applied >= committed ? undefined : `has applied ${applied} of ${committed} log entries`;
}
