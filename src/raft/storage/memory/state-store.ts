import type { NodeId } from "../../core/types.js";
import { CheckpointMarkers, MARKER_RANGE } from "../state/checkpoint-markers.js";
import { assertBuilt, missingGeneration } from "../state/generations.js";
import { CHANGING_RANGES, StaleRowRepair } from "../state/stale-row-repair.js";
import { OverlayStateStore } from "../state/store.js";
import type { StateStore } from "../state-store.js";
import type { Defer, MemoryDisk } from "./disk.js";
import { MemoryStateDisks } from "./generations.js";

/** Small enough that tests and simulations also reach false positives and reloads. */
const FILTER_BYTES = 64;

export interface MemoryStateStoreOptions {
  /** The disks of all generations, or a single disk as generation 0. */
  readonly disk: MemoryStateDisks | MemoryDisk;
  /** The generation that the log names; default 0. */
  readonly generation?: number;
  readonly nodeId: NodeId;
  /** The id of the log store. */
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
    const trail = CheckpointMarkers.resume(disk.rows(MARKER_RANGE), disk.location);
    if (trail.mayReadStale) repairStaleRows(disk, trail);
    for (const other of disks.generations) if (other !== generation) disks.remove(other);
    return new OverlayStateStore(opened, { disk: attached, trail, generation }, FILTER_BYTES);
  } catch (error) {
    disk.detach();
    throw error;
  }
}

function repairStaleRows(disk: MemoryDisk, trail: CheckpointMarkers): void {
  const repair = new StaleRowRepair(trail);
  for (const range of CHANGING_RANGES) disk.apply(repair.add(disk.rows(range)) ?? []);
  disk.apply(repair.finish());
}
