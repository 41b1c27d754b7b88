import { explain } from "../causes.js";
import { StorageFailure } from "./log-store.js";

/**
 * The failure for a corrupt directory: what was found, where, and how to recover. Corruption is never repaired
 * silently.
 */
export function damaged(location: string, finding: string, cause?: unknown): StorageFailure {
  return new StorageFailure("DAMAGED", explain("storeDamaged", { finding, location }), { cause });
}

/**
 * Builds the failure for a read error. It is DAMAGED only if LevelDB reports corruption or a missing file. After other
 * errors, such as running out of file descriptors or a disk timeout, the data may be intact, so the operator must not
 * be told to replace it.
 */
export function unreadable(location: string, finding: string, error: Error): StorageFailure {
  if (error instanceof StorageFailure) return error;
  if (codeOf(error) === "LEVEL_CORRUPTION" || /No such file/.test(error.message))
    return damaged(location, finding, error);
  return new StorageFailure(
    "READ_FAILED",
    `${finding} (in ${location}): ${error.message}. The node is exiting. Its ` +
      "data may be intact, and is checked on the next start.",
    { cause: error },
  );
}

/** The error code set by LevelDB's binding. */
export function codeOf(error: unknown): unknown {
  return error instanceof Error && "code" in error ? error.code : undefined;
}

export function writtenByNewerVersion(location: string, finding: string, readable: number): StorageFailure {
  return new StorageFailure(
    "OPEN_FAILED",
    `${finding} (in ${location}), written by a newer version of Folio; this one reads up to version ${readable}.`,
  );
}
