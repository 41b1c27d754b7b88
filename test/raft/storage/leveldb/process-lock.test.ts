import { execFile } from "node:child_process";
import { once } from "node:events";
import { readdir, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";
import { Worker } from "node:worker_threads";
import t from "tap";
import { LevelDisk } from "../../../../src/raft/storage/leveldb/disk.js";
import { isLevelLocked, takeLevelLock } from "../../../../src/raft/storage/leveldb/lock.js";
import { onWindows } from "../../../support/probes.js";
import { ALREADY_OPEN } from "./raw-level.js";

// LevelDB uses a POSIX file lock, which a process loses as soon as it closes any descriptor of that file. A second
// attempt from the same process must therefore not touch it, so Folio also marks an open store with a file OPEN-*.

const SIZES = { writeBufferBytes: 1 << 20, cacheBytes: 1 << 20 };

/** Another process tries to take a lock, by default only LevelDB's. @returns whether it could */
async function othersGetIn(directory: string, take = "lockOutOtherProcesses"): Promise<boolean> {
  const program = `
    const locks = await import(${JSON.stringify(new URL("../../../../src/raft/storage/leveldb/lock.js", import.meta.url))});
    const lock = await locks.${take}(${JSON.stringify(directory)});
    console.log(lock !== undefined);
    await lock?.release();`;
  const { stdout } = await promisify(execFile)(process.execPath, ["--input-type=module", "--eval", program]);
  return stdout.trim() === "true";
}

t.test(
  "a directory stays locked against other processes, regardless of what the owning process does with it",
  async (t) => {
    const directory = join(t.testdir(), "log");
    const disk = await LevelDisk.open({ directory, ...SIZES });
    await t.rejects(LevelDisk.open({ directory, ...SIZES }), ALREADY_OPEN);
    t.equal(await takeLevelLock(directory), undefined);
    t.ok(await isLevelLocked(directory));
    t.notOk(await othersGetIn(directory), "a failed second attempt didn't release the lock");
    await disk.close();
    t.ok(await othersGetIn(directory));
  },
);

t.test(
  "a lock left behind by a killed process doesn't block other processes",
  { skip: onWindows("Folio leaves no such files on Windows") },
  async (t) => {
    const directory = t.testdir();
    await writeFile(join(directory, "OPEN-0123456789abcdef"), "");
    const disk = await LevelDisk.open({ directory, ...SIZES });
    const claims = async () => (await readdir(directory)).filter((name) => name.startsWith("OPEN-")).length;
    t.equal(await claims(), 1, "the stale lock file was removed");
    await disk.close();
    t.equal(await claims(), 0);
  },
);

t.test("a lock taken by another thread is held until that thread exits", async (t) => {
  const options = { directory: t.testdir(), ...SIZES };
  const program = `
    const { parentPort, workerData } = require("node:worker_threads");
    import(${JSON.stringify(new URL("../../../../src/raft/storage/leveldb/disk.js", import.meta.url))})
      .then(({ LevelDisk }) => LevelDisk.open(workerData))
      .then(() => parentPort.on("message", () => undefined).postMessage("open"));`;
  const worker = new Worker(program, { eval: true, workerData: options, execArgv: [] });
  await once(worker, "message");
  await t.rejects(LevelDisk.open(options), ALREADY_OPEN);
  await worker.terminate();
  t.notOk(await isLevelLocked(options.directory));
  const attempts = await Promise.allSettled([1, 2, 3, 4].map(() => LevelDisk.open(options)));
  const disks = attempts.flatMap((attempt) => (attempt.status === "fulfilled" ? [attempt.value] : []));
  t.equal(disks.length, 1, "only one of several concurrent attempts succeeds");
  t.notOk(await othersGetIn(options.directory));
  await disks[0]?.close();
});

t.test(
  "on Linux, a directory stays locked after its process has read the lock file",
  { skip: process.platform !== "linux" && "only Linux has the second lock" },
  async (t) => {
    const directory = t.testdir();
    const disk = await LevelDisk.open({ directory, ...SIZES });
    await readFile(join(directory, "LOCK"));
    t.ok(await othersGetIn(directory), "LevelDB's own lock is gone");
    t.notOk(await othersGetIn(directory, "takeLevelLock"));
    await disk.close();
    t.ok(await othersGetIn(directory, "takeLevelLock"));
  },
);
