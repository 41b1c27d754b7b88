import { Counter, Histogram, type Registry } from "prom-client";
import type { ReplicaEvents, Transition } from "../../../../raft/host.js";

const COUNT_BUCKETS = [1, 2, 4, 8, 16, 32, 64, 128, 256, 512, 1024];
const WRITE_BUCKETS_SECONDS = [0.0005, 0.001, 0.002, 0.004, 0.008, 0.016, 0.032, 0.064, 0.128, 0.256, 0.512, 1, 2];
const TRANSITIONS: readonly Transition["kind"][] = [
  "roleChanged",
  "leaderChanged",
  "termOpened",
  "configurationChanged",
  "truncated",
  "transferEnded",
];
const DIRECTIONS = ["sent", "fetched"] as const;

/** Metrics of the replica and its storage. Means come from the histograms' _sum and _count. */
export function replicaMetrics(registry: Registry): ReplicaEvents {
  const metrics = register(registry);
  // Start at zero, or Prometheus wouldn't see the first event as an increase.
  for (const kind of TRANSITIONS) metrics.transitions.labels(kind).inc(0);
  for (const direction of DIRECTIONS) {
    for (const outcome of ["done", "failed"]) metrics.snapshots.labels(direction, outcome).inc(0);
  }
  for (const what of ["entries", "rows"] as const) metrics.divergences.labels(what).inc(0);
  /** Entries of this leader that are not applied yet, ascending. */
  let unapplied: { readonly index: number; readonly packedAt: number }[] = [];
  return {
    transition(transition) {
      metrics.transitions.labels(transition.kind).inc();
      // A new leader may overwrite these entries.
      if (transition.kind === "leaderChanged") unapplied = [];
    },
    // The leader has put a batch of commands into a new log entry.
    entryPacked(packed) {
      unapplied.push({ index: packed.index, packedAt: performance.now() });
      metrics.commandsPerEntry.observe(packed.commands);
      metrics.packedBytes.inc(packed.bytes);
    },
    logWritten(write) {
      metrics.entriesPerWrite.observe(write.entries);
      metrics.writeDuration.observe(write.durationMs / 1000);
      metrics.writtenBytes.inc(write.bytes);
    },
    entryApplied(applied) {
      const [first] = unapplied;
      if (first !== undefined && first.index <= applied.index) {
        unapplied.shift();
        metrics.entryDuration.observe((performance.now() - first.packedAt) / 1000);
      }
      metrics.entriesApplied.inc();
      metrics.commandsApplied.inc(applied.commands);
    },
    flushWritten(flush) {
      metrics.flushDuration.observe(flush.durationMs / 1000);
      metrics.flushBytes.inc(flush.bytes);
    },
    logCut(cut) {
      metrics.entriesCut.inc(cut.entries);
    },
    snapshotTransferred({ direction, bytes, failure }) {
      metrics.snapshots.labels(direction, failure === undefined ? "done" : "failed").inc();
      metrics.snapshotBytes.labels(direction).inc(bytes);
    },
    stateDiverged({ what }) {
      metrics.divergences.labels(what).inc();
    },
  };
}

function register(registry: Registry) {
  const registers = [registry];
  const counter = (name: string, help: string) => new Counter({ name, help, registers });
  const histogram = (name: string, help: string, buckets: number[]) =>
    new Histogram({ name, help, buckets, registers });
  return {
    commandsPerEntry: histogram(
      "raft_commands_per_entry",
      "Number of commands in each log entry that this node appended as leader.",
      COUNT_BUCKETS,
    ),
    entryDuration: histogram(
      "raft_entry_duration_seconds",
      "Time from appending an entry as leader to applying it, including the log write and replication.",
      WRITE_BUCKETS_SECONDS,
    ),
    packedBytes: counter("raft_packed_bytes_total", "Bytes of log entries that this node appended as leader."),
    entriesPerWrite: histogram(
      "storage_log_entries_per_write",
      "Number of entries in each synced log write.",
      COUNT_BUCKETS,
    ),
    writeDuration: histogram(
      "storage_log_write_duration_seconds",
      "Duration of synced log writes.",
      WRITE_BUCKETS_SECONDS,
    ),
    writtenBytes: counter("storage_log_written_bytes_total", "Bytes written to the log."),
    entriesApplied: counter("raft_entries_applied_total", "Entries applied to the state."),
    commandsApplied: counter("raft_commands_applied_total", "Commands applied to the state."),
    // In these two metrics' names, "checkpoint" means a flush of the state to disk.
    flushDuration: histogram(
      "storage_checkpoint_duration_seconds",
      "Duration of state checkpoints.",
      WRITE_BUCKETS_SECONDS,
    ),
    flushBytes: counter("storage_checkpoint_bytes_total", "Bytes written by checkpoints."),
    transitions: new Counter({
      name: "raft_transitions_total",
      help: "Raft state transitions (role, leader, term, configuration and log changes), by kind.",
      labelNames: ["kind"],
      registers,
    }),
    entriesCut: counter("storage_log_entries_cut_total", "Entries removed by log compaction."),
    snapshots: new Counter({
      name: "raft_snapshots_total",
      help: "Snapshots sent and fetched by this node.",
      labelNames: ["direction", "outcome"],
      registers,
    }),
    snapshotBytes: new Counter({
      name: "raft_snapshot_bytes_total",
      help: "Bytes of snapshots sent and fetched by this node.",
      labelNames: ["direction"],
      registers,
    }),
    divergences: new Counter({
      name: "raft_state_divergence_total",
      help: "Number of times this node's state was found to differ from a peer's at the same log index.",
      labelNames: ["what"],
      registers,
    }),
  };
}
