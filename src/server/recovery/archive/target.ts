import { randomBytes } from "node:crypto";
import { type FileHandle, mkdir, open, readdir, rm, rmdir, stat } from "node:fs/promises";
import { dirname, join, resolve } from "node:path";
import { isUnderCompose } from "../../../lib/advice.js";
import { publishFile, syncDirectory, syncFile } from "../../../lib/atomic-file.js";
import type { ArchiveLocation } from "../../config/parsers.js";
import type { Bytes, Listing } from "./layout.js";
import type { Store } from "./store.js";

const READ_BYTES = 1_048_576;
/** A long write syncs this often, so that no single sync delays the other writes for long. */
const SYNC_BYTES = 8_388_608;
const HANGING_MS = 1000;

/** When each of this thread's running calls to a folder began. */
const running = new Set<{ readonly since: number }>();

/** Whether a share has stopped responding. Node.js can't exit then, because it waits for the blocked thread. */
export function isFolderHanging(): boolean {
  return [...running].some(({ since }) => performance.now() - since >= HANGING_MS);
}

function missingFolder(): Error {
  const hint = isUnderCompose()
    ? " in the container; for a folder of the host, set FOLIO_ARCHIVE_DIR in .env instead of BACKUP_TO"
    : "";
  return Object.assign(new Error(`the folder doesn't exist${hint}`), { code: "ENOENT" });
}

/** The S3 library is only loaded for an S3 location. */
export async function openTarget(location: ArchiveLocation): Promise<Store> {
  if (location.kind === "folder") return new FolderTarget(location.path);
  const { S3Target } = await import("./s3-target.js");
  return new S3Target(location);
}

/** An archive in a folder. The folder is never created: a missing one may be a volume that isn't mounted. */
class FolderTarget implements Store {
  readonly name: string;
  #queue: Promise<unknown> = Promise.resolve();

  constructor(path: string) {
    this.name = resolve(path);
  }

  /** Makes one call at a time. Calls to a hanging network share would otherwise use up the threads that LevelDB needs. */
  #serial<Result>(call: () => Promise<Result>): Promise<Result> {
    const result = this.#queue.then(() => {
      const started = { since: performance.now() };
      running.add(started);
      return call().finally(() => running.delete(started));
    });
    this.#queue = result.catch(() => undefined);
    return result;
  }

  list(folder: string): Promise<Listing> {
    return this.#serial(async () => {
      const entries = await readdir(join(this.name, folder), { withFileTypes: true }).catch(async (error: unknown) => {
        if ((error as NodeJS.ErrnoException).code !== "ENOENT") throw error;
        await stat(this.name).catch(() => Promise.reject(missingFolder()));
        return [];
      });
      const names = (isFolder: boolean) =>
        entries.filter((entry) => entry.isDirectory() === isFolder).map(({ name }) => name);
      return { files: names(false).sort(), folders: names(true).sort() };
    });
  }

  async size(key: string): Promise<number> {
    return (await this.#serial(() => stat(join(this.name, key)))).size;
  }

  async *read(key: string, start = 0): AsyncIterable<Uint8Array> {
    const file = await this.#serial(() => open(join(this.name, key), "r"));
    try {
      const { size } = await this.#serial(() => file.stat());
      for (let position = start; position < size; ) {
        const buffer = Buffer.allocUnsafe(Math.min(size - position, READ_BYTES));
        const { bytesRead } = await this.#serial(() => file.read(buffer, 0, buffer.length, position));
        if (bytesRead === 0) return;
        position += bytesRead;
        yield buffer.subarray(0, bytesRead);
      }
    } finally {
      await this.#serial(() => file.close());
    }
  }

  async write(key: string, bytes: Bytes): Promise<void> {
    const path = join(this.name, key);
    const partial = `${path}.${randomBytes(4).toString("hex")}.partial`;
    const file = await this.#serial(() => this.#create(partial));
    try {
      await this.#fill(file, bytes);
      await this.#serial(() => publishFile(partial, path, "replace"));
    } catch (error) {
      await this.#serial(() => rm(partial, { force: true })).catch(() => undefined);
      throw error;
    }
  }

  async #create(path: string): Promise<FileHandle> {
    try {
      return await open(path, "wx");
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== "ENOENT") throw error;
      await this.#makeFolder(dirname(path));
      return open(path, "wx");
    }
  }

  async #makeFolder(folder: string): Promise<void> {
    if (await stat(folder).catch(() => undefined)) return;
    if (folder === this.name) throw missingFolder();
    await this.#makeFolder(dirname(folder));
    await mkdir(folder).catch((error: NodeJS.ErrnoException) => {
      if (error.code !== "EEXIST") throw error;
    });
    await syncDirectory(dirname(folder));
  }

  /** Writes, syncs and closes the file. */
  async #fill(file: FileHandle, bytes: Bytes): Promise<void> {
    let unsynced = 0;
    try {
      for await (const chunk of bytes) {
        await this.#serial(() => file.appendFile(chunk));
        unsynced += chunk.length;
        if (unsynced < SYNC_BYTES) continue;
        await this.#serial(() => syncFile(file));
        unsynced = 0;
      }
      await this.#serial(() => syncFile(file));
    } finally {
      await this.#serial(() => file.close());
    }
  }

  async remove(folder: string, names: readonly string[]): Promise<void> {
    for (const name of names) await this.#serial(() => rm(join(this.name, folder, name), { force: true }));
    // Fails unless the folder is empty now.
    await this.#serial(() => rmdir(join(this.name, folder))).catch(() => undefined);
  }

  close(): void {
    // No file stays open between calls.
  }
}
