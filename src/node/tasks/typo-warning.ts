import { setTimeout as wait } from "node:timers/promises";
import type { Logger } from "pino";
import type { Backend } from "../../api/backend.js";
import { PREFIXES_COMPARED_MAX, type PrefixInUse, typoRemedy, typosAmong } from "../../sequence/prefix-typos.js";
import type { Drawn } from "../../sequence/result.js";
import { definitionsOf } from "./time-zone-check.js";

/** One check covers at most this many new sequences, however many a caller creates. */
const SUSPECTS_MAX = 100;
/** The pause after the longest check. Shorter checks pause less. */
const PAUSE_MS = 10_000;

/**
 * Logs a warning when a draw creates a sequence whose prefix resembles one in use.
 * @returns the listener for draws
 */
export function watchTypos(backend: Pick<Backend, "query">, logger: Logger): (drawn: Drawn) => void {
  const suspects: PrefixInUse[] = [];
  let isChecking = false;
  let nextCheckMs = 0;
  const check = async (): Promise<void> => {
    const pauseMs = nextCheckMs - performance.now();
    if (pauseMs > 0) await wait(pauseMs, undefined, { ref: false });
    const inUse: PrefixInUse[] = [];
    for await (const definition of definitionsOf(backend)) if (inUse.push(definition) === PREFIXES_COMPARED_MAX) break;
    nextCheckMs = performance.now() + (PAUSE_MS * inUse.length) / PREFIXES_COMPARED_MAX;
    isChecking = false;
    for (const typo of typosAmong(suspects.splice(0), inUse)) {
      logger.warn(
        typo,
        `a draw created ${typo.prefix}, which looks like a typo for ${typo.meant}: ${typoRemedy(typo)}`,
      );
    }
  };
  return ({ created, definition }) => {
    if (!created) return;
    if (suspects.length < SUSPECTS_MAX) suspects.push(definition);
    if (isChecking) return;
    isChecking = true;
    check().catch((error: unknown) => {
      isChecking = false;
      logger.debug({ err: error }, "new sequences could not be checked for typos");
    });
  };
}
