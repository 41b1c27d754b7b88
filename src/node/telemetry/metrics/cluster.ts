import { Gauge, type Registry } from "prom-client";
import type { ClusterView, MemberView } from "../../../api/backend.js";

const ROLES: readonly MemberView["role"][] = ["leader", "follower", "candidate", "learner", "unknown"];

/** Registers gauges for this node's view of the cluster, read at each scrape. */
export function registerClusterGauges(registry: Registry, view: () => ClusterView): void {
  const registers = [registry];
  const gauge = (name: string, help: string) => new Gauge({ name, help, registers });
  const perMember = (name: string, help: string) => new Gauge({ name, help, labelNames: ["member"], registers });
  const role = new Gauge({
    name: "raft_role",
    help: "1 for the role that this node has, 0 for the others.",
    labelNames: ["role"],
    registers,
    // This gauge is collected first, and sets all others from the same view.
    collect: () => {
      const cluster = view();
      setCluster(cluster);
      setMembers(cluster);
    },
  });
  const term = gauge("raft_term", "Current term.");
  const leader = gauge("raft_leader_id", "Id of the leader as this node knows it; 0 when none is known.");
  const commit = gauge("raft_commit_index", "Index of the last entry known to be committed.");
  const applied = gauge("raft_applied_index", "Index of the last entry applied to the state.");
  const logEntries = gauge("storage_log_entries", "Entries that this node's log holds since it was last cut.");
  const logBytes = gauge("storage_log_bytes", "Bytes of the entries that this node's log holds.");
  const voters = gauge("raft_voters", "How many members vote.");
  const healthy = gauge("raft_cluster_healthy", "1 if a leader is known and a quorum was in touch lately.");
  const ready = gauge("raft_node_ready", "1 if this node serves.");
  const timeAhead = gauge("cluster_time_ahead_seconds", "How far the cluster's time is ahead of this node's clock.");
  const backup = gauge(
    "backup_timestamp_seconds",
    "When a backup was last made and verified, since the epoch; 0 if none was reported.",
  );
  const archiveLag = gauge("archive_lag_seconds", "Age of the oldest entry that isn't archived; 0 without BACKUP_TO.");
  const archiving = gauge("archive_enabled", "1 if this node has BACKUP_TO.");
  const match = perMember("raft_member_match_index", "Up to here the member's durable log equals the leader's.");
  const lag = perMember("raft_member_lag_entries", "Entries that the member is behind the leader's last one.");

  function setCluster(cluster: ClusterView): void {
    const own = cluster.nodes.find((node) => node.id === cluster.nodeId)?.role ?? "unknown";
    for (const name of ROLES) role.set({ role: name }, name === own ? 1 : 0);
    term.set(cluster.term);
    leader.set(cluster.leaderId ?? 0);
    commit.set(cluster.commitIndex);
    applied.set(cluster.appliedIndex);
    logEntries.set(cluster.logEntries);
    logBytes.set(cluster.logBytes);
    voters.set(cluster.nodes.filter(({ kind }) => kind === "voter").length);
    healthy.set(cluster.healthy ? 1 : 0);
    ready.set(cluster.ready ? 1 : 0);
    timeAhead.set(cluster.timeAheadMs / 1000);
    backup.set((cluster.lastBackup?.time ?? 0) / 1000);
    archiveLag.set((cluster.archive?.lagMs ?? 0) / 1000);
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
