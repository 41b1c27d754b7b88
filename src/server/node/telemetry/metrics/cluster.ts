import { Counter, Gauge, type Registry } from "prom-client";
import type { ClusterView, MemberView } from "../../../api/backend.js";

const ROLES: readonly MemberView["role"][] = ["leader", "follower", "candidate", "learner", "unknown"];

/** Registers gauges for this node's view of the cluster, read at each scrape. */
export function registerClusterGauges(registry: Registry, view: () => ClusterView): void {
  const registers = [registry];
  const gauge = (name: string, help: string) => new Gauge({ name, help, registers });
  const perMember = (name: string, help: string) => new Gauge({ name, help, labelNames: ["member"], registers });
  const role = new Gauge({
    name: "raft_role",
    help: "1 for this node's current Raft role, 0 for the other roles.",
    labelNames: ["role"],
    registers,
    // This gauge is collected first, and sets all others from the same view.
    collect: () => {
      const cluster = view();
      setCluster(cluster);
      setMembers(cluster);
      setLinks(cluster);
    },
  });
  const term = gauge("raft_term", "Current term.");
  const leader = gauge("raft_leader_id", "Id of the current leader; 0 if none is known.");
  const commit = gauge("raft_commit_index", "Index of the last entry known to be committed.");
  const applied = gauge("raft_applied_index", "Index of the last entry applied to the state.");
  const logEntries = gauge("storage_log_entries", "Entries in this node's log after compaction.");
  const logBytes = gauge("storage_log_bytes", "Size of this node's log in bytes.");
  const voters = gauge("raft_voters", "Number of voting members.");
  const healthy = gauge("raft_cluster_healthy", "1 if a leader is known and a quorum responded recently.");
  const ready = gauge("raft_node_ready", "1 if this node is ready to serve requests.");
  const draws = gauge("draws_possible", "1 if this node and its leader would execute a draw now.");
  const paused = gauge("draws_paused", "1 while a restore has paused the draws of any sequence.");
  const timeAhead = gauge("cluster_time_ahead_seconds", "How far the cluster's time is ahead of this node's clock.");
  const skew = gauge(
    "clock_skew_seconds",
    "How far this node's clock is ahead of the other voters'; negative if behind.",
  );
  const backup = gauge(
    "backup_timestamp_seconds",
    "Time of the last verified backup, in seconds since the epoch; 0 if none was reported.",
  );
  const archiveLag = gauge(
    "archive_lag_seconds",
    "Age of the oldest log entry that has not been archived yet, or how long full backups have been failing; 0 if BACKUP_TO is not set.",
  );
  const archiveProblem = gauge("archive_problem", "1 if this node's status shows a problem with the archive.");
  const archiving = gauge("archive_enabled", "1 if BACKUP_TO is set on this node.");
  const match = perMember("raft_member_match_index", "Highest log index known to be replicated to the member.");
  const lag = perMember("raft_member_lag_entries", "Number of entries by which the member lags behind the leader.");
  const setLinks = registerLinkMetrics(registry);

  function setCluster(cluster: ClusterView): void {
    const ownRole = cluster.nodes.find((node) => node.id === cluster.nodeId)?.role ?? "unknown";
    for (const name of ROLES) role.set({ role: name }, name === ownRole ? 1 : 0);
    term.set(cluster.term);
    leader.set(cluster.leaderId ?? 0);
    commit.set(cluster.commitIndex);
    applied.set(cluster.appliedIndex);
    logEntries.set(cluster.logEntries);
    logBytes.set(cluster.logBytes);
    voters.set(cluster.nodes.filter(({ kind }) => kind === "voter").length);
    healthy.set(cluster.hasQuorum ? 1 : 0);
    ready.set(cluster.ready ? 1 : 0);
    draws.set(Number(executesDraws(cluster)));
    paused.set(Number(cluster.pause !== undefined));
    timeAhead.set(cluster.timeAheadMs / 1000);
    skew.set((cluster.clockSkewMs ?? 0) / 1000);
    backup.set((cluster.lastBackup?.time ?? 0) / 1000);
    archiveLag.set((cluster.archive?.lagMs ?? 0) / 1000);
    archiveProblem.set(cluster.archive?.problem ? 1 : 0);
    archiving.set(cluster.archive === undefined ? 0 : 1);
  }

  function setMembers(cluster: ClusterView): void {
    match.reset();
    lag.reset();
    for (const node of cluster.nodes) {
      if (node.matchIndex !== undefined) match.set({ member: String(node.id) }, node.matchIndex);
      if (node.lag !== undefined) lag.set({ member: String(node.id) }, node.lag);
    }
  }
}

function executesDraws({ refusal, pause }: ClusterView): boolean {
  return refusal === "" && pause === undefined;
}

/** @returns the function that sets them */
function registerLinkMetrics(registry: Registry): (cluster: ClusterView) => void {
  const perMember = (name: string, help: string) => ({ name, help, labelNames: ["member"], registers: [registry] });
  const up = new Gauge(perMember("raft_peer_up", "1 if the member is connected to this node and was heard recently."));
  const roundTrip = new Gauge(perMember("raft_peer_round_trip_seconds", "Shortest recent round trip to the member."));
  const replaced = new Counter(perMember("raft_peer_streams_replaced_total", "Reconnections to the member."));
  return ({ nodes, nodeId }) => {
    for (const metric of [up, roundTrip, replaced]) metric.reset();
    for (const link of nodes.find(({ id }) => id === nodeId)?.links ?? []) {
      const labels = { member: String(link.nodeId) };
      up.set(labels, Number(link.isUp));
      if (link.roundTripMs !== undefined) roundTrip.set(labels, link.roundTripMs / 1000);
      replaced.inc(labels, link.streamsReplaced);
    }
  };
}
