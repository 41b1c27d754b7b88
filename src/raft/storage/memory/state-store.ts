import type { NodeId } from "../../core/types.js";
import { CheckpointTrail, MARKER_RANGE } from "../state/checkpoint-markers.js";
import { assertBuilt, missingGeneration } from "../state/generations.js";
import { CHANGING_RANGES, StaleRowRepair } from "../state/stale-row-repair.js";
import { OverlayStateStore } from "../state/store.js";
import type { StateStore } from "../state-store.js";
import type { Defer, MemoryDisk } from "./disk.js";
import { MemoryStateDisks } from "./generations.js";

/** Small enough that tests and simulations also reach false positives and reloads. */
const FILTER_BYTES = 64;

export interface MemoryStateStoreOptions {
  /** All generations; or a single disk, which is generation 0 then. */
  readonly disk: MemoryStateDisks | MemoryDisk;
  /** The one that the log goes by; 0 if it is absent. */
  readonly generation?: number;
  readonly nodeId: NodeId;
  /** Of the log store beside it. */
  readonly storeId: string;
  readonly defer?: Defer;
}

/**
 * Opens the state on disks in memory, at once, and removes every generation but the one in force.
 * @throws StorageFailure FOREIGN or DAMAGED
 */
export function openMemoryStateStore({
  disk: medium,
  generation = 0,
  nodeId,
  storeId,
  defer = setImmediate,
}: MemoryStateStoreOptions): StateStore {
  const disks = medium instanceof MemoryStateDisks ? medium : MemoryStateDisks.over(medium);
  const mayBeMade = generation === 0 && disks.generations.length === 0;
  const disk = disks.disk(generation) ?? (mayBeMade ? disks.replace(0) : undefined);
  if (disk === undefined) throw missingGeneration("memory", generation);
  const opened = disks.open({ nodeId, storeId, defer });
  const attached = opened.claimed(disk);
  try {
    assertBuilt(disk, generation);
    const trail = CheckpointTrail.resume(disk.rows(MARKER_RANGE), disk.place);
    if (trail.mayMislead) renew(disk, trail);
    for (const other of disks.generations) if (other !== generation) disks.remove(other);
    return new OverlayStateStore(opened, { disk: attached, trail, generation }, FILTER_BYTES);
  } catch (error) {
    disk.detach();
    throw error;
  }
}

function renew(disk: MemoryDisk, trail: CheckpointTrail): void {
  const renewal = new StaleRowRepair(trail);
  for (const range of CHANGING_RANGES) disk.apply(renewal.add(disk.rows(range)) ?? []);
  disk.apply(renewal.finish());
}
