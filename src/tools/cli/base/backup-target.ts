import { randomBytes } from "node:crypto";
import { rmSync, type Stats } from "node:fs";
import { type FileHandle, lstat, open, rm, stat } from "node:fs/promises";
import { dirname, sep } from "node:path";
import { publishFile, syncFile } from "../../../lib/atomic-file.js";
import { CommandFailure } from "../../api-calls/errors.js";
import { exitCode } from "../../api-calls/exit-code.js";
import { exitWithSignal, stopSignals } from "./signals.js";

/**
 * An output file (a backup, an export or a report) that gets its final name only once it is complete. Until then it has
 * a random name, so that two runs with the same target can't write into each other's file and both report success.
 */
export class BackupTarget {
  readonly file: FileHandle;
  readonly #path: string;
  readonly #partial: string;
  readonly #replaces: boolean;
  /** An interrupted backup must leave no partial file. */
  readonly #onSignal = (signal: NodeJS.Signals): void => {
    rmSync(this.#partial, { force: true });
    this.#removeSignalHandlers();
    exitWithSignal(signal);
  };

  private constructor(file: FileHandle, at: { path: string; partial: string; replaces: boolean }) {
    this.file = file;
    this.#path = at.path;
    this.#partial = at.partial;
    this.#replaces = at.replaces;
    for (const signal of stopSignals) process.on(signal, this.#onSignal);
  }

  /**
   * Checks that the file can be written, before any node is contacted.
   *
   * @param replaces whether an existing file may be overwritten
   * @throws CommandFailure
   */
  static async open(path: string, replaces: boolean): Promise<BackupTarget> {
    await requireWritablePath(path, replaces);
    const partial = `${path}.${randomBytes(6).toString("hex")}.partial`;
    const file = await open(partial, "wx", 0o600).catch((error: NodeJS.ErrnoException) => {
      throw new CommandFailure(exitCode.usage, `${path} cannot be written: ${error.message}`);
    });
    return new BackupTarget(file, { path, partial, replaces });
  }

  /**
   * Syncs the file and gives it its final name, or another one in the same folder.
   * @throws CommandFailure if a file with that name has appeared meanwhile; that file is kept
   */
  async keep(path = this.#path): Promise<void> {
    await syncFile(this.file);
    await this.file.close();
    await publishFile(this.#partial, path, this.#replaces ? "replace" : "fail").catch(
      (error: NodeJS.ErrnoException) => {
        throw error.code === "EEXIST" ? alreadyExists(path) : error;
      },
    );
    this.#removeSignalHandlers();
  }

  /** Deletes the partial file. */
  async discard(): Promise<void> {
    await this.file.close().catch(() => undefined);
    await rm(this.#partial, { force: true });
    this.#removeSignalHandlers();
  }

  #removeSignalHandlers(): void {
    for (const signal of stopSignals) process.off(signal, this.#onSignal);
  }
}

/** A backup is only usable once it is verified, but a program that reads stdout would get the data before that. */
const NO_STDOUT =
  "cannot write a backup to stdout, because it must be verified first. " +
  "To stream it, use GET /api/v1/cluster/backup. For a file named -, use ./-";

export async function requireWritablePath(path: string, replaces: boolean): Promise<void> {
  if (path === "") throw usageError("the file name is empty: specify where to write the backup");
  if (path === "-") throw usageError(NO_STDOUT);
  const target = await ifExists(stat(path));
  if (target?.isDirectory() === true || [sep, "/"].some((end) => path.endsWith(end)))
    throw usageError(`${path} is a folder, not a file`);
  const folder = dirname(path);
  const above = await ifExists(stat(folder));
  if (above?.isDirectory() !== true) throw usageError(`cannot write ${path}: folder ${folder} does not exist`);
  if ((await ifExists(lstat(path))) === undefined) return;
  if (!replaces) throw alreadyExists(path);
  if (target?.isFile() === false) throw usageError(`${path} is not a regular file, so it can't be replaced`);
}

/** Resolves to undefined if the path doesn't exist. */
function ifExists(stats: Promise<Stats>): Promise<Stats | undefined> {
  return stats.catch((error: NodeJS.ErrnoException) => {
    if (error.code === "ENOENT" || error.code === "ENOTDIR") return undefined;
    throw error;
  });
}

function usageError(sentence: string): CommandFailure {
  return new CommandFailure(exitCode.usage, sentence);
}

function alreadyExists(path: string): CommandFailure {
  return new CommandFailure(
    exitCode.conflict,
    `${path} already exists: choose another name, or replace it with --force`,
  );
}
