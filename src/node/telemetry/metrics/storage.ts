import { Counter, Gauge, type Registry } from "prom-client";

/** Metrics of the periodic check of the files on disk. */
export class StorageMetrics {
  readonly #scrubbedBytes: Counter;
  readonly #scrubbedAt: Gauge;

  constructor(registry: Registry) {
    const registers = [registry];
    this.#scrubbedBytes = new Counter({
      name: "storage_scrubbed_bytes_total",
      help: "Bytes of tables on disk that were checked while the node ran.",
      registers,
    });
    this.#scrubbedAt = new Gauge({
      name: "storage_scrub_timestamp_seconds",
      help: "When a directory's tables last passed their check, since the epoch; 0 before the first time.",
      registers,
    });
  }

  /** Records that a directory was checked completely. */
  scrubbed(bytes: number): void {
    this.#scrubbedBytes.inc(bytes);
    this.#scrubbedAt.setToCurrentTime();
  }
}
