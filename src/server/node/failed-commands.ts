import type { Logger } from "pino";
import { Gauge, type Registry } from "prom-client";
import { readLastFailure, type StateStore } from "../../raft/machine.js";
import type { SequenceMachine } from "../../sequence/public/host.js";
import { messageIdOf } from "../../sequence/public/requests.js";

/**
 * Reports commands that threw an exception while they were applied. Each is logged with its stack. A metric shows the
 * newest, and survives restarts because it is read from the state.
 */
export function reportFailedCommands(
  machine: SequenceMachine,
  { state, registry, logger }: { readonly state: StateStore; readonly registry: Registry; readonly logger: Logger },
): void {
  machine.onFailure = (failure, error) => {
    // A command's message id is its position in the log: the entry's index, and its place in that entry.
    const fields = { err: error, message_id: messageIdOf(failure), command: failure.description };
    logger.error(
      fields,
      `command ${fields.message_id} (${fields.command}) threw an exception and changed ` +
        "nothing: this is a bug in Folio, or this node's data is damaged",
    );
  };
  const last: Gauge<"message_id" | "command"> = new Gauge({
    name: "command_failure_timestamp_seconds",
    help: "Time of the last command that failed with an internal error, in seconds since the epoch; absent if none has.",
    labelNames: ["message_id", "command"],
    registers: [registry],
    collect: () => {
      const failure = readLastFailure(state);
      last.reset();
      if (failure !== undefined) last.labels(messageIdOf(failure), failure.description).set(failure.time / 1000);
    },
  });
}
