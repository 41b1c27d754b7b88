import { setTimeout as wait } from "node:timers/promises";
import { isDeepStrictEqual } from "node:util";
import type { Logger } from "pino";
import type { Backend } from "../../api/backend.js";
import { definitionsOf } from "../../api/endpoint/results.js";
import { type ExpandedZone, expandZoneInSteps } from "../../api/sequences/zone-transitions.js";

/** A warning names at most this many sequences, to stay readable. */
const NAMED_MAX = 20;
/** The check waits this long, because it would take CPU time from the election and the first draws. */
const DELAY_MS = 10_000;

interface CheckOptions {
  readonly logger: Logger;
  /** Yields to the event loop. */
  readonly pause: () => Promise<void>;
  readonly signal: AbortSignal;
  readonly delayMs?: number;
}

/**
 * Warns about definitions whose stored time zone rules differ from those of the running Node.js, as happens when a
 * country changes its rules. It runs once per start, since a process's rules never change.
 * @returns the sequences whose rules differ
 */
export async function compareZones(backend: Pick<Backend, "query">, options: CheckOptions): Promise<readonly string[]> {
  const { logger, pause, signal, delayMs = DELAY_MS } = options;
  await wait(delayMs, undefined, { ref: false, signal }).catch(() => undefined);
  if (signal.aborted) return [];
  const zones = new Map<string, ExpandedZone["zoneTransitions"]>();
  const differing: string[] = [];
  for await (const { prefix, timeZone, zoneTransitions } of definitionsOf(backend)) {
    if (!zones.has(timeZone)) {
      // A zone that this version of Node.js doesn't know can't be compared.
      const current = await expandZoneInSteps(timeZone, pause).catch(() => undefined);
      if (signal.aborted) return [];
      zones.set(timeZone, current?.zoneTransitions ?? zoneTransitions);
    }
    if (!isDeepStrictEqual(zones.get(timeZone), zoneTransitions)) differing.push(prefix);
  }
  if (differing.length > 0) {
    logger.warn(
      { sequences: differing.slice(0, NAMED_MAX), count: differing.length, timeZoneData: process.versions["tz"] },
      "some sequences have different time zone rules than this node: once all nodes run " +
        "the newest Node.js, update them with `folio config refresh-zones`",
    );
  }
  return differing;
}
