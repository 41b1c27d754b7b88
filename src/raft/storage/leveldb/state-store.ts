import type { NodeId } from "../../core/types.js";
import type { DiskRow } from "../disk.js";
import { CheckpointTrail, MARKER_RANGE } from "../state/checkpoint-markers.js";
import { assertBuilt, missingGeneration } from "../state/generations.js";
import { FILTER_BYTES } from "../state/key-filter.js";
import { CHANGING_RANGES, StaleRowRepair } from "../state/stale-row-repair.js";
import { OverlayStateStore } from "../state/store.js";
import type { StateStore } from "../state-store.js";
import { isMade, type LevelDisk } from "./disk.js";
import { LevelStateGenerations } from "./generations.js";
import { writeToOpen } from "./identity.js";

export interface LevelStateStoreOptions {
  /**
   * Of this store alone, generation 0; made if it is missing. Generation n lives beside it, as
   * `<directory>-<n>`.
   */
  readonly directory: string;
  /** The one that the log goes by (`LogRecovery.stateGeneration`); every other one is removed. */
  readonly generation: number;
  readonly nodeId: NodeId;
  /** Of the log store beside it: a new state store adopts it, and never opens for another. */
  readonly storeId: string;
  /** Something an operator should read, in a sentence: a directory that could not be removed, or why an open takes long. */
  readonly notice: (message: string) => void;
}

/**
 * Opens the state as of its last durable checkpoint, or creates it.
 * @throws StorageFailure OPEN_FAILED, FOREIGN or DAMAGED
 */
export async function openLevelStateStore(options: LevelStateStoreOptions): Promise<StateStore> {
  const { generation } = options;
  const { generations, disk, trail } = await openChecked(options);
  try {
    if (trail.mayMislead) await renew(disk, trail, options.notice);
    await generations.removeOthers(generation);
    return new OverlayStateStore(generations, { disk, trail, generation }, FILTER_BYTES);
  } catch (error) {
    await disk.close();
    throw error;
  }
}

/**
 * Whether the state could be opened, without what an open goes on to write.
 * @throws StorageFailure as `openLevelStateStore`
 */
export async function checkLevelState(options: LevelStateStoreOptions): Promise<void> {
  const { disk } = await openChecked(options);
  await disk.close();
}

interface CheckedState {
  readonly generations: LevelStateGenerations;
  readonly disk: LevelDisk;
  readonly trail: CheckpointTrail;
}

async function openChecked(options: LevelStateStoreOptions): Promise<CheckedState> {
  const { generation } = options;
  const generations = new LevelStateGenerations(options);
  const directory = generations.directoryOf(generation);
  // Only the first generation comes into being by opening it, before there is another; the others were built.
  const mayBeMade = generation === 0 && (await generations.others(generation)).length === 0;
  if (!mayBeMade && !(await isMade(directory))) throw missingGeneration(directory, generation);
  const disk = await generations.open(generation);
  try {
    assertBuilt(disk, generation);
    const markers: DiskRow[] = [];
    for await (const rows of disk.chunks(MARKER_RANGE)) for (const row of rows) markers.push(row);
    return { generations, disk, trail: CheckpointTrail.resume(markers, disk.place) };
  } catch (error) {
    await disk.close();
    throw error;
  }
}

async function renew(disk: LevelDisk, trail: CheckpointTrail, notice: (message: string) => void): Promise<void> {
  const renewal = new StaleRowRepair(trail);
  let isReported = false;
  for (const range of CHANGING_RANGES) {
    for await (const rows of disk.chunks(range)) {
      const batch = renewal.add(rows);
      if (batch === undefined) continue;
      if (!isReported) notice(`${disk.place} is of an earlier version: part of it is written again before the start`);
      isReported = true;
      await writeToOpen(disk, batch);
    }
  }
  await writeToOpen(disk, renewal.finish());
}
