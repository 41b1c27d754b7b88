import { randomBytes } from "node:crypto";
import { rmSync, type Stats } from "node:fs";
import { type FileHandle, link, lstat, open, rename, rm, stat } from "node:fs/promises";
import { dirname, sep } from "node:path";
import { CommandFailure } from "../../admin/errors.js";
import { exitCode } from "../../admin/exit-code.js";
import { syncDirectory } from "../../raft/storage/durable-directory.js";
import { endBy, stopSignals } from "./signals.js";

/** A file system without hard links. */
const NO_LINKS: readonly unknown[] = ["EPERM", "ENOTSUP", "EOPNOTSUPP", "ENOSYS", "EMLINK"];

/**
 * A file that gets its name only when it is whole. Until then it has one that no other run can have: two runs into one
 * file would else write into each other's, and either would call it good.
 */
export class BackupTarget {
  readonly file: FileHandle;
  readonly #path: string;
  readonly #partial: string;
  readonly #replaces: boolean;
  /** An interrupted backup must leave no partial file. */
  readonly #signalled = (signal: NodeJS.Signals): void => {
    rmSync(this.#partial, { force: true });
    this.#forgetSignals();
    endBy(signal);
  };

  private constructor(file: FileHandle, at: { path: string; partial: string; replaces: boolean }) {
    this.file = file;
    this.#path = at.path;
    this.#partial = at.partial;
    this.#replaces = at.replaces;
    for (const signal of stopSignals) process.on(signal, this.#signalled);
  }

  /**
   * Finds out what stands against it before anything is asked of a node.
   *
   * @param replaces whether a file that is there may be
   * @throws CommandFailure
   */
  static async open(path: string, replaces: boolean): Promise<BackupTarget> {
    await requireFree(path, replaces);
    const partial = `${path}.${randomBytes(6).toString("hex")}.partial`;
    const file = await open(partial, "wx", 0o600).catch((error: NodeJS.ErrnoException) => {
      throw new CommandFailure(exitCode.usage, `${path} cannot be written: ${error.message}`);
    });
    return new BackupTarget(file, { path, partial, replaces });
  }

  /** Durably, under its name or another in that folder. @throws CommandFailure if another file has it by now, which stays */
  async keep(path = this.#path): Promise<void> {
    await this.file.sync();
    await this.file.close();
    if (this.#replaces) await rename(this.#partial, path);
    else await this.#takeName(path);
    this.#forgetSignals();
    await syncDirectory(dirname(path));
  }

  /** Leaves nothing behind. */
  async discard(): Promise<void> {
    await this.file.close().catch(() => undefined);
    await rm(this.#partial, { force: true });
    this.#forgetSignals();
  }

  /** A rename would overwrite a file created in the meantime. */
  async #takeName(path: string): Promise<void> {
    try {
      await link(this.#partial, path).catch(async (error: NodeJS.ErrnoException) => {
        if (!NO_LINKS.includes(error.code)) throw error;
        // Claim the name with an exclusively created empty file, then replace that.
        await (await open(path, "wx", 0o600)).close();
        await rename(this.#partial, path);
      });
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === "EEXIST") throw exists(path);
      throw error;
    }
    await rm(this.#partial, { force: true });
  }

  #forgetSignals(): void {
    for (const signal of stopSignals) process.off(signal, this.#signalled);
  }
}

/** A file only gets its name once it is verified. A pipe's reader would use the data before that. */
const NO_STDOUT =
  "- is not the name of a file, and a backup is not written to stdout: it is verified before it counts. " +
  "GET /api/v1/cluster/backup streams the same bytes; ./- is a file of that name";

async function requireFree(path: string, replaces: boolean): Promise<void> {
  if (path === "") throw unusable("the name of the file is empty: say where the backup goes");
  if (path === "-") throw unusable(NO_STDOUT);
  const target = await found(stat(path));
  if (target?.isDirectory() === true || [sep, "/"].some((end) => path.endsWith(end)))
    throw unusable(`${path} is a folder, not a file`);
  const folder = dirname(path);
  const above = await found(stat(folder));
  if (above?.isDirectory() !== true) throw unusable(`there is no folder ${folder}: ${path} cannot be written`);
  if ((await found(lstat(path))) === undefined) return;
  if (!replaces) throw exists(path);
  if (target?.isFile() === false) throw unusable(`${path} is no file that could be replaced`);
}

/** undefined: there is nothing of that name. */
function found(looking: Promise<Stats>): Promise<Stats | undefined> {
  return looking.catch((error: NodeJS.ErrnoException) => {
    if (error.code === "ENOENT" || error.code === "ENOTDIR") return undefined;
    throw error;
  });
}

function unusable(sentence: string): CommandFailure {
  return new CommandFailure(exitCode.usage, sentence);
}

function exists(path: string): CommandFailure {
  return new CommandFailure(exitCode.conflict, `${path} exists: choose another name, or replace it with --force`);
}
