import { setTimeout as pause } from "node:timers/promises";
import { propertiesOf } from "../../../lib/properties.js";
import { type ArchiveTarget, describeFailure } from "./layout.js";

/** An archive target with the extra operations of the folder and S3 adapters. */
export interface Store extends ArchiveTarget {
  /** A bucket can't be unmounted, and charges for every request. */
  readonly isBucket?: boolean;
  /** @param start the number of bytes to skip */
  read(key: string, start?: number): AsyncIterable<Uint8Array>;
}

const RETRY_PAUSES_MS = [50, 200, 500, 1000, 2000, 4000];
const LASTING_CODES: readonly unknown[] = ["ENOENT", "EACCES", "EPERM", "ENOTDIR", "EISDIR"];
const LASTING_STATUSES: readonly unknown[] = [301, 401, 403, 404];

/** Whether the store has refused, so that asking again is pointless. */
function isLasting(error: unknown): boolean {
  const { code, name, $metadata } = propertiesOf(error);
  return (
    LASTING_CODES.includes(String(code)) ||
    LASTING_STATUSES.includes(Number(propertiesOf($metadata)["httpStatusCode"])) ||
    name === "CredentialsProviderError"
  );
}

/**
 * Adds retries to a store, for CLI commands, which make thousands of requests and would fail at the first error. It
 * repeats listings and reads, and resumes a read where it broke off.
 * @param failure creates the error to throw when it gives up. The message names the object.
 */
export function withRetries(
  store: Store,
  failure: (message: string) => Error,
  pausesMs: readonly number[] = RETRY_PAUSES_MS,
): ArchiveTarget {
  let isClosed = false;
  const explain = (key: string, verb: string, error: unknown) =>
    // For the root, the caller's message already names the archive.
    failure(`${key === "" ? "" : `${store.name}/${key} can't be ${verb}: `}${describeFailure(error)}`);
  const pauseOrThrow = async (key: string, error: unknown, failures: number) => {
    const pauseMs = isLasting(error) || isClosed ? undefined : pausesMs[failures];
    if (pauseMs !== undefined) await pause(pauseMs);
    if (pauseMs === undefined || isClosed) throw explain(key, "read", error);
  };
  const repeat = async <Result>(key: string, call: () => Promise<Result>) => {
    for (let failures = 0; ; failures++) {
      try {
        return await call();
      } catch (error) {
        await pauseOrThrow(key, error, failures);
      }
    }
  };
  return {
    name: store.name,
    list: (folder) => repeat(folder, () => store.list(folder)),
    size: (key) => repeat(key, () => store.size(key)),
    async *read(key) {
      for (let offset = 0, failures = 0; ; failures++) {
        try {
          for await (const chunk of store.read(key, offset)) {
            [offset, failures] = [offset + chunk.length, 0];
            yield chunk;
          }
          return;
        } catch (error) {
          await pauseOrThrow(key, error, failures);
        }
      }
    },
    write: (key, bytes) => store.write(key, bytes).catch((error) => Promise.reject(explain(key, "written", error))),
    remove: (folder, names) => store.remove(folder, names),
    close: () => {
      isClosed = true;
      store.close();
    },
  };
}
