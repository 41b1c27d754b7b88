import { CommandFailure } from "../../generated/folio/log/v1/log.js";
import { OperatingFailure } from "../../lib/errors.js";
import { StorageFailure } from "../storage/log-store.js";
import type { StateStore } from "../storage/state-store.js";

export type { CommandFailure };

const LAST_FAILURE_KEY = "h/failure";

/** The limits of memory and stack depend on the machine and on the version of Node. V8's errors have no code. */
const OUT_OF_RESOURCES = /allocat|out of memory|call stack size|maximum size exceeded|Invalid (\w+ )+length/i;
const LOCAL_CODES = /^(ERR_MEMORY_ALLOCATION_FAILED|ERR_STRING_TOO_LONG|ERR_BUFFER_TOO_LARGE|ERR_OSSL_.*|LEVEL_.*)$/;
const CAUSES_MAX = 8;

/** A machine's rules threw on the command with this ordinal. */
export class RulesError extends Error {
  constructor(
    readonly ordinal: number,
    readonly description: string,
    readonly error: Error,
  ) {
    super(error.message);
  }
}

/**
 * Whether an error or one of its causes comes from this node's storage or resources. Any other error may still be
 * local, so a failure only counts once a majority confirms it. A single node and a restore only have this test.
 */
export function isLocalFault(error: Error): boolean {
  let cause: unknown = error;
  for (let depth = 0; cause instanceof Error && depth < CAUSES_MAX; depth++, cause = cause.cause) {
    if (cause instanceof StorageFailure || "errno" in cause) return true;
    if ("code" in cause && LOCAL_CODES.test(String(cause.code))) return true;
    if (cause instanceof RangeError && OUT_OF_RESOURCES.test(cause.message)) return true;
  }
  return false;
}

/** The newest command whose rules threw; undefined if that has never happened in this cluster. */
export function readLastFailure(state: Pick<StateStore, "get">): CommandFailure | undefined {
  const bytes = state.get(LAST_FAILURE_KEY);
  return bytes && CommandFailure.decode(bytes);
}

export function writeLastFailure(state: StateStore, failure: CommandFailure): void {
  state.put(LAST_FAILURE_KEY, CommandFailure.encode(failure).finish());
}

/** The result of a failed command, for its caller. */
export function internalError({ index, ordinal }: Pick<CommandFailure, "index" | "ordinal">): OperatingFailure {
  return new OperatingFailure(
    "INTERNAL_ERROR",
    `The request failed because of a bug in Folio, and changed nothing. Its entry in the audit trail is ${index}-${ordinal}.`,
  );
}
