import { type DestinationStream, type Logger, pino, stdSerializers, stdTimeFunctions } from "pino";

export interface LoggerOptions {
  /** A pino level, or "silent". */
  readonly level: string;
  /** "auto" until the cluster has assigned one. */
  readonly nodeId: number | "auto";
}

/** Logs JSON lines to stdout or the given stream. Each line has the node's id and the level's name. */
export function createLogger(options: LoggerOptions, destination?: DestinationStream): Logger {
  const settings = {
    level: options.level,
    base: { node_id: options.nodeId, pid: process.pid },
    // pino's default joins the messages of all causes into one text. This keeps each with its error.
    serializers: { err: stdSerializers.errWithCause },
    timestamp: stdTimeFunctions.isoTime,
    formatters: { level: (label: string) => ({ level: label }) },
  };
  return destination === undefined ? pino(settings) : pino(settings, destination);
}

/** Logs that lines were dropped here, whatever the log level. */
export function logDropped(logger: Logger, dropped: number): void {
  logger
    .child({}, { level: "warn" })
    .warn({ dropped }, `${dropped} log lines were dropped because the log output was too slow or full`);
}
