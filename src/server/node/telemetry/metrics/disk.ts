import { type StatsFs, statfsSync } from "node:fs";
import { statfs } from "node:fs/promises";
import { Gauge, type Registry } from "prom-client";

/** LevelDB needs this much for its next log file and tables. */
const FREE_BYTES_MIN = 16 * 1024 ** 2;
const CHECK_INTERVAL_MS = 1000;

const BYTES = [
  {
    name: "storage_disk_size_bytes",
    help: "Size of the disk that holds this node's data.",
    of: ({ blocks, bsize }: StatsFs) => blocks * bsize,
  },
  {
    name: "storage_disk_free_bytes",
    help: "Free space on the disk that holds this node's data.",
    of: ({ bavail, bsize }: StatsFs) => bavail * bsize,
  },
];

/** Registers gauges for the data folder's disk, because a node that can't write stops. */
export function registerDiskGauges(registry: Registry, dataDir: string): void {
  for (const { name, help, of } of BYTES) {
    new Gauge({
      name,
      help,
      registers: [registry],
      async collect() {
        this.set(of(await statfs(dataDir)));
      },
    });
  }
}

export function registerStateGauges(
  registry: Registry,
  size: { stateBytes(): Promise<number>; snapshotBytes(): Promise<number> },
): void {
  new Gauge({
    name: "storage_state_bytes",
    help: "Size of this node's state on disk. To catch up from a snapshot, the node needs as much free space.",
    registers: [registry],
    async collect() {
      this.set(await size.stateBytes());
    },
  });
  new Gauge({
    name: "storage_snapshot_bytes",
    help: "Size on disk of the snapshot that this node has fetched so far; 0 if it isn't fetching one.",
    registers: [registry],
    async collect() {
      this.set(await size.snapshotBytes());
    },
  });
}

/** @returns a cheap check of whether the disk is so full that the node is about to fail */
export function fullDiskCheck(dataDir: string, freeBytesMin = FREE_BYTES_MIN): () => boolean {
  let isFull = false;
  let checkedAt = Number.NEGATIVE_INFINITY;
  return () => {
    if (performance.now() - checkedAt < CHECK_INTERVAL_MS) return isFull;
    checkedAt = performance.now();
    try {
      const { blocks, bavail, bsize } = statfsSync(dataDir);
      // Some network file systems report no size.
      isFull = blocks > 0 && bavail * bsize < freeBytesMin;
    } catch {
      // If the folder is unusable, the stores fail with a better error.
      isFull = false;
    }
    return isFull;
  };
}
