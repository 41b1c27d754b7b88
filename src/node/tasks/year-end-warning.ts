import { setTimeout as wait } from "node:timers/promises";
import type { Logger } from "pino";
import type { Backend } from "../../api/backend.js";
import { expiryWarning, zoneWarning } from "../../sequence/definition/warnings.js";
import { definitionsOf } from "./time-zone-check.js";

const DAY_MS = 86_400_000;
/** A warning names at most this many sequences, to stay readable. */
const NAMED_MAX = 20;

/** Warns each day in the month before a year ends in the default time zone, or before the last day of a range. */
export async function watchYearEnd(
  backend: Pick<Backend, "query">,
  options: { readonly logger: Logger; readonly now: () => number; readonly signal: AbortSignal },
): Promise<void> {
  const { logger, now, signal } = options;
  while (!signal.aborted) {
    await warnOfYearEnd(backend, logger, now());
    await wait(DAY_MS, undefined, { ref: false, signal }).catch(() => undefined);
  }
}

/** Logs one day's warnings. @returns the sequences that it warned about */
export async function warnOfYearEnd(
  backend: Pick<Backend, "query">,
  logger: Logger,
  time: number,
): Promise<readonly string[]> {
  const doubtful: string[] = [];
  const ending: string[] = [];
  for await (const definition of definitionsOf(backend)) {
    if (zoneWarning(definition, time) !== "") doubtful.push(definition.prefix);
    if (expiryWarning(definition, time) !== "") ending.push(definition.prefix);
  }
  const warn = (sequences: readonly string[], text: string): void => {
    if (sequences.length > 0) logger.warn({ sequences: sequences.slice(0, NAMED_MAX), count: sequences.length }, text);
  };
  warn(
    doubtful,
    "sequences end their year soon, at midnight in UTC, which is only the default: set their time_zone, to UTC if you mean it",
  );
  warn(ending, "the valid_until of sequences is near or over: have their next ranges ready, or change it");
  return [...doubtful, ...ending];
}
