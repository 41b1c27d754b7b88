import { createLogger } from "../../src/server/node/telemetry/logger.js";
import { appendLog } from "../runner/node-logs.js";

/** A logger for a node in this process. The runner shows its lines only if the test fails. */
export function nodeLogger(nodeId = 1) {
  return createLogger({ level: "info", nodeId }, { write: (line: string) => appendLog(`node-${nodeId}`, line) });
}

/** The fatal-error handler for a node that isn't expected to fail. It rethrows the error, which fails the test. */
export function fatal(failure: Error): never {
  throw failure;
}
