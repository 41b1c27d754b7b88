import type { StatsFs } from "node:fs";
import { statfs } from "node:fs/promises";
import { Gauge, type Registry } from "prom-client";

const BYTES = [
  {
    name: "storage_disk_size_bytes",
    help: "Size of the disk that holds this node's data.",
    of: ({ blocks, bsize }: StatsFs) => blocks * bsize,
  },
  {
    name: "storage_disk_free_bytes",
    help: "What is free on the disk that holds this node's data.",
    of: ({ bavail, bsize }: StatsFs) => bavail * bsize,
  },
];

/** How much room a node's data has: a node that cannot write stops. */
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
