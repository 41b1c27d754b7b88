import { readFile, rm } from "node:fs/promises";
import { join } from "node:path";
import { createFile, syncDirectory, writeFileAtomic } from "../../lib/atomic-file.js";
import { explain } from "../causes.js";
import type { PlanKeeper, RecoveryPlan } from "../offline/data-folders.js";
import { damaged } from "../storage/corruption.js";
import { namesIn } from "../storage/leveldb/disk.js";
import { StorageFailure } from "../storage/log-store.js";

/** Marks stores that are being restored, from before their creation until they are complete. */
const RESTORING = "restoring";
/** Marks stores that are being turned into a new cluster, from before the first write until after the last. */
const RECOVERING = "recovering";

/** Files that mark the stores as incomplete. They are deleted after the stores. */
export const MARKERS: readonly string[] = [RESTORING, RECOVERING];

const RECOVERY_TEXT =
  /^folio recovery format=1 known-until=(0|[1-9]\d{0,15}) safety-distance=(0|[1-9]\d{0,9})(?: id-distance=(0|[1-9]\d{0,9}))?\n$/;
/** Longer than any valid marker. */
const SHOWN_MAX = 120;

/** Whether a restore into the directory is under way, or was interrupted. */
export async function isBeingRestored(dataDir: string): Promise<boolean> {
  return (await namesIn(dataDir)).includes(RESTORING);
}

/** Creates the restore marker durably. Fails if another run has created it. */
export async function markRestoring(dataDir: string): Promise<void> {
  await createFile(join(dataDir, RESTORING), `${explain("restoreUnderway")}\n`);
  await syncDirectory(dataDir);
}

/** Removes the restore marker durably. */
export async function unmarkRestoring(dataDir: string): Promise<void> {
  await removeMarker(dataDir, RESTORING);
}

/** @throws StorageFailure if the stores are being filled, or recovered, or that was interrupted */
export async function rejectIfMarked(dataDir: string): Promise<void> {
  await rejectIfRestoring(dataDir);
  const plan = await readPlan(dataDir);
  if (plan === undefined) return;
  const { safetyDistance } = plan;
  throw new StorageFailure(
    "DAMAGED",
    explain("recoveryUnfinished", { marker: join(dataDir, RECOVERING), dataDir, safetyDistance }),
  );
}

/** @throws StorageFailure */
export async function rejectIfRestoring(dataDir: string): Promise<void> {
  if (!(await isBeingRestored(dataDir))) return;
  throw new StorageFailure("DAMAGED", explain("restoreUnfinished", { marker: join(dataDir, RESTORING), dataDir }));
}

/**
 * Returns a `PlanKeeper` that stores the plan of `folio recover` in the marker file. Use it only while this process has
 * the stores open: their lock is what keeps other processes from writing the file.
 */
export async function planKeeperIn(dataDir: string): Promise<PlanKeeper> {
  return {
    interrupted: await readPlan(dataDir),
    keep: (plan) => writePlan(dataDir, plan),
    drop: () => removeMarker(dataDir, RECOVERING),
  };
}

/** @throws StorageFailure DAMAGED if the marker is there and cannot be understood */
async function readPlan(dataDir: string): Promise<RecoveryPlan | undefined> {
  const path = join(dataDir, RECOVERING);
  let text: string;
  try {
    text = await readFile(path, "latin1");
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === "ENOENT" || code === "ENOTDIR") return undefined;
    throw error;
  }
  // `knownUntil` is the time of the newest entry that survived, in ms since the epoch.
  const [, knownUntil, safetyDistance, idDistance] = RECOVERY_TEXT.exec(text) ?? [];
  if (knownUntil === undefined || safetyDistance === undefined) {
    const found = JSON.stringify(text.slice(0, SHOWN_MAX));
    throw damaged(path, explain("recoveryMarkerDamaged", { found }));
  }
  return {
    knownUntil: Number(knownUntil),
    safetyDistance: Number(safetyDistance),
    ...(idDistance !== undefined && { idDistance: Number(idDistance) }),
  };
}

/**
 * Writes the plan atomically, so that a crash while it is replaced can't lose the plan of an earlier, interrupted run.
 */
async function writePlan(dataDir: string, { knownUntil, safetyDistance, idDistance }: RecoveryPlan): Promise<void> {
  const ids = idDistance === undefined ? "" : ` id-distance=${idDistance}`;
  const text = `folio recovery format=1 known-until=${knownUntil} safety-distance=${safetyDistance}${ids}\n`;
  await writeFileAtomic(join(dataDir, RECOVERING), text);
}

async function removeMarker(dataDir: string, name: string): Promise<void> {
  await rm(join(dataDir, name), { force: true });
  await syncDirectory(dataDir);
}
