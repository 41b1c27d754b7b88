import { createLogger } from "../../src/node/telemetry/logger.js";
import { appendLog } from "../runner/node-logs.js";

/** A logger for a node in this process. The runner shows its lines only if the test fails. */
export function nodeLogger(nodeId = 1) {
  return createLogger({ level: "info", nodeId }, { write: (line: string) => appendLog(`node-${nodeId}`, line) });
}

/** The `fatal` of a node that must not fail. */
export function fatal(failure: Error): never {
  throw failure;
}
