import { mkdir } from "node:fs/promises";
import { FolderFailure } from "../../../lib/atomic-file.js";
import { OperatingFailure } from "../../../lib/errors.js";
import { propertiesOf } from "../../../lib/properties.js";
import { ArchiveFailure, ChoiceNeeded, RecoveryRefused } from "../../../lib/recovery-errors.js";
import { SnapshotDamaged, StorageFailure } from "../../../raft/offline.js";
import { CommandFailure } from "../../api-calls/errors.js";
import { exitCode, exitCodeOf } from "../../api-calls/exit-code.js";

/** Turns an error from reading a user's file into a failure that names the file. */
export function explainFileError(path: string, error: unknown): unknown {
  if (error instanceof SnapshotDamaged) {
    const finding = `${error.message.charAt(0).toLowerCase()}${error.message.slice(1)}`;
    return new CommandFailure(exitCode.usage, `${path} is not a valid backup: ${finding}`);
  }
  const { code } = propertiesOf(error);
  if (code === "ENOENT") return new CommandFailure(exitCode.usage, `file ${path} does not exist`);
  if (code === "EISDIR") return new CommandFailure(exitCode.usage, `${path} is a folder, not a file`);
  return error;
}

/** Turns storage, backup and file system errors into command failures. Other errors pass through. */
export function asCommandFailure(error: unknown): unknown {
  if (error instanceof RecoveryRefused) return new CommandFailure(exitCode.conflict, error.message);
  if (error instanceof FolderFailure || error instanceof ChoiceNeeded)
    return new CommandFailure(exitCode.usage, error.message);
  // FOREIGN means that the data folder belongs to another node.
  if (error instanceof StorageFailure && error.code === "FOREIGN") {
    return new CommandFailure(exitCode.conflict, error.message);
  }
  if (error instanceof OperatingFailure) return new CommandFailure(exitCodeOf(error.code), error.message);
  if (error instanceof StorageFailure || error instanceof SnapshotDamaged || error instanceof ArchiveFailure) {
    return new CommandFailure(exitCode.unexpected, error.message);
  }
  if (!(error instanceof Error)) return error;
  const { code, syscall, message } = error as NodeJS.ErrnoException;
  // A system error's message already names the call and the file.
  return code !== undefined && syscall !== undefined ? new CommandFailure(exitCode.unexpected, message) : error;
}

/** Creates a folder for output files, unless it exists. @throws CommandFailure */
export async function createFolder(folder: string): Promise<void> {
  await mkdir(folder, { recursive: true, mode: 0o700 }).catch((error: Error) => {
    throw new CommandFailure(exitCode.usage, `folder ${folder} can't be created: ${error.message}`);
  });
}
