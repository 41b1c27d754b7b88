import { Counter, Histogram, type Registry } from "prom-client";
import type { Transition } from "../../../raft/core/types.js";
import type { SnapshotTransferred, StateDivergence } from "../../../raft/replica/ports.js";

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
const DIRECTIONS: readonly SnapshotTransferred["direction"][] = ["sent", "fetched"];

/** Metrics of the replica and its storage. Means come from the histograms' _sum and _count. */
export class ReplicaMetrics {
  readonly #commandsPerEntry: Histogram;
  readonly #entryDuration: Histogram;
  /** Entries of this leader that are not applied yet, ascending. */
  #unapplied: { readonly index: number; readonly packedAt: number }[] = [];
  readonly #packedBytes: Counter;
  readonly #entriesPerWrite: Histogram;
  readonly #writeDuration: Histogram;
  readonly #writtenBytes: Counter;
  readonly #entriesApplied: Counter;
  readonly #commandsApplied: Counter;
  readonly #checkpointDuration: Histogram;
  readonly #checkpointBytes: Counter;
  readonly #transitions: Counter<"kind">;
  readonly #entriesCut: Counter;
  readonly #snapshots: Counter<"direction" | "outcome">;
  readonly #snapshotBytes: Counter<"direction">;
  readonly #divergences: Counter<"what">;

  constructor(registry: Registry) {
    const registers = [registry];
    const counter = (name: string, help: string) => new Counter({ name, help, registers });
    const histogram = (name: string, help: string, buckets: number[]) =>
      new Histogram({ name, help, buckets, registers });
    this.#commandsPerEntry = histogram(
      "raft_commands_per_entry",
      "Number of commands in each log entry that this node appended as leader.",
      COUNT_BUCKETS,
    );
    this.#entryDuration = histogram(
      "raft_entry_duration_seconds",
      "Time from appending an entry as leader to applying it, including the log write and replication.",
      WRITE_BUCKETS_SECONDS,
    );
    this.#packedBytes = counter("raft_packed_bytes_total", "Bytes of log entries that this node appended as leader.");
    this.#entriesPerWrite = histogram(
      "storage_log_entries_per_write",
      "Number of entries in each synced log write.",
      COUNT_BUCKETS,
    );
    this.#writeDuration = histogram(
      "storage_log_write_duration_seconds",
      "Duration of synced log writes.",
      WRITE_BUCKETS_SECONDS,
    );
    this.#writtenBytes = counter("storage_log_written_bytes_total", "Bytes written to the log.");
    this.#entriesApplied = counter("raft_entries_applied_total", "Entries applied to the state.");
    this.#commandsApplied = counter("raft_commands_applied_total", "Commands applied to the state.");
    this.#checkpointDuration = histogram(
      "storage_checkpoint_duration_seconds",
      "Duration of state checkpoints.",
      WRITE_BUCKETS_SECONDS,
    );
    this.#checkpointBytes = counter("storage_checkpoint_bytes_total", "Bytes written by checkpoints.");
    this.#transitions = new Counter({
      name: "raft_transitions_total",
      help: "Raft state transitions (role, leader, term, configuration and log changes), by kind.",
      labelNames: ["kind"],
      registers,
    });
    this.#entriesCut = counter("storage_log_entries_cut_total", "Entries removed by log compaction.");
    this.#snapshots = new Counter({
      name: "raft_snapshots_total",
      help: "Snapshots sent and fetched by this node.",
      labelNames: ["direction", "outcome"],
      registers,
    });
    this.#snapshotBytes = new Counter({
      name: "raft_snapshot_bytes_total",
      help: "Bytes of snapshots sent and fetched by this node.",
      labelNames: ["direction"],
      registers,
    });
    this.#divergences = new Counter({
      name: "raft_state_divergence_total",
      help: "Number of times this node's state was found to differ from a peer's at the same log index.",
      labelNames: ["what"],
      registers,
    });
    // Start at zero, or Prometheus wouldn't see the first event as an increase.
    for (const kind of TRANSITIONS) this.#transitions.labels(kind).inc(0);
    for (const direction of DIRECTIONS) {
      for (const outcome of ["done", "failed"]) this.#snapshots.labels(direction, outcome).inc(0);
    }
    for (const what of ["entries", "rows"] as const) this.#divergences.labels(what).inc(0);
  }

  transition(transition: Transition): void {
    this.#transitions.labels(transition.kind).inc();
    // A new leader may overwrite these entries.
    if (transition.kind === "leaderChanged") this.#unapplied = [];
  }

  entryPacked(packed: { readonly index: number; readonly commands: number; readonly bytes: number }): void {
    this.#unapplied.push({ index: packed.index, packedAt: performance.now() });
    this.#commandsPerEntry.observe(packed.commands);
    this.#packedBytes.inc(packed.bytes);
  }

  logWritten(write: { readonly entries: number; readonly bytes: number; readonly durationMs: number }): void {
    this.#entriesPerWrite.observe(write.entries);
    this.#writeDuration.observe(write.durationMs / 1000);
    this.#writtenBytes.inc(write.bytes);
  }

  entryApplied(applied: { readonly index: number; readonly commands: number }): void {
    const [first] = this.#unapplied;
    if (first !== undefined && first.index <= applied.index) {
      this.#unapplied.shift();
      this.#entryDuration.observe((performance.now() - first.packedAt) / 1000);
    }
    this.#entriesApplied.inc();
    this.#commandsApplied.inc(applied.commands);
  }

  checkpointWritten(checkpoint: { readonly bytes: number; readonly durationMs: number }): void {
    this.#checkpointDuration.observe(checkpoint.durationMs / 1000);
    this.#checkpointBytes.inc(checkpoint.bytes);
  }

  logCut(cut: { readonly entries: number }): void {
    this.#entriesCut.inc(cut.entries);
  }

  snapshotTransferred({ direction, bytes, failure }: SnapshotTransferred): void {
    this.#snapshots.labels(direction, failure === undefined ? "done" : "failed").inc();
    this.#snapshotBytes.labels(direction).inc(bytes);
  }

  stateDiverged({ what }: StateDivergence): void {
    this.#divergences.labels(what).inc();
  }
}
