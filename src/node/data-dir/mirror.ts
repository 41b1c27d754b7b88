import { copyFile, mkdir, mkdtemp, readdir, rm, symlink } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { isClaim } from "../../raft/storage/leveldb/process-lock.js";
import { CLAIM, isStoreName } from "./identity.js";
import { MARKS } from "./markers.js";

/** LevelDB never writes to a table that is there: it makes new ones, and removes the names of old ones. */
const TABLE = /\.(ldb|sst)$/;
/** LevelDB's own, of which nothing is read. */
const UNREAD = /^(LOCK|LOG|LOG\.old)$/;

/**
 * Runs something on a directory that has the stores of a data directory in it, and may do with them what it likes: no file of
 * the data directory changes. Tables, which are nearly all of the data, are links there; only the small rest is copied.
 *
 * @param dataDir on which no node runs
 * @param run is given the directory, which is gone afterwards
 */
export async function onMirror<Result>(dataDir: string, run: (mirror: string) => Promise<Result>): Promise<Result> {
  const mirror = await mkdtemp(join(tmpdir(), "folio-mirror-"));
  try {
    for (const entry of await readdir(dataDir, { withFileTypes: true })) {
      const [from, to] = [join(dataDir, entry.name), join(mirror, entry.name)];
      if (entry.name === CLAIM || MARKS.includes(entry.name)) await copyFile(from, to);
      else if (isStoreName(entry.name)) await mirrorStore(from, to);
    }
    return await run(mirror);
  } finally {
    await rm(mirror, { recursive: true, force: true });
  }
}

async function mirrorStore(from: string, to: string): Promise<void> {
  await mkdir(to);
  for (const entry of await readdir(from, { withFileTypes: true })) {
    if (!entry.isFile() || UNREAD.test(entry.name) || isClaim(entry.name)) continue;
    const [source, target] = [resolve(from, entry.name), join(to, entry.name)];
    // On Windows, only administrators can create symlinks.
    if (TABLE.test(entry.name)) await symlink(source, target).catch(() => copyFile(source, target));
    else await copyFile(source, target);
  }
}
