import { CommandFailure } from "../../generated/folio/log/v1/log.js";
import { OperatingFailure } from "../../lib/errors.js";
import { StorageFailure } from "../storage/log-store.js";
import type { StateStore } from "../storage/state-store.js";

export type { CommandFailure };

const LAST_FAILURE_KEY = "h/failure";

/** The limits of memory and stack depend on the machine and on the version of Node. */
const OUT_OF_RESOURCES = /allocation failed|call stack size|maximum size exceeded|Invalid (\w+ )+length/i;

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

/** Whether every node that applies the same command to the same state would get this error, too. */
export function isDeterministic(error: unknown): error is Error {
  if (!(error instanceof Error) || error instanceof StorageFailure || "errno" in error) return false;
  return !(error instanceof RangeError && OUT_OF_RESOURCES.test(error.message));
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
