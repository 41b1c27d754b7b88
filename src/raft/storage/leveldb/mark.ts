import { readdir, readFile, rm } from "node:fs/promises";
import { join } from "node:path";
import { syncDirectory } from "../../../lib/atomic-file.js";
import { worseEnd } from "../log/mark.js";
import type { DroppedEnd } from "../log-store.js";
import { replaceFile } from "./files.js";

/** The log's mark is a file in the log's folder, so it moves with the log. LevelDB and earlier versions ignore it. */
export const MARK_FILE = "DROPPED-END";

/** A mark that can't be read or understood counts as "damaged". */
export async function readMark(directory: string): Promise<DroppedEnd | undefined> {
  if (!(await readdir(directory)).includes(MARK_FILE)) return undefined;
  const text = await readFile(join(directory, MARK_FILE), "latin1").catch(() => undefined);
  return text === "torn\n" ? "torn" : "damaged";
}

/** Sets or raises the mark, atomically and durably. The caller must hold the directory's lock. */
export async function writeMark(directory: string, droppedEnd: DroppedEnd): Promise<void> {
  await replaceFile(join(directory, MARK_FILE), `${worseEnd(await readMark(directory), droppedEnd)}\n`);
}

/** Removes the mark durably. */
export async function removeMark(directory: string): Promise<void> {
  await rm(join(directory, MARK_FILE), { force: true });
  await syncDirectory(directory);
}
