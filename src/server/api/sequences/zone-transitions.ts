import { invariant } from "../../../lib/assert.js";
import type { ZoneTransition } from "../../../sequence/public/definitions.js";
import { invalidField } from "../schema/problem.js";

/**
 * A time zone as data: apply derives periods from this table and never asks the platform, whose
 * time-zone data differs from node to node.
 */
export interface ExpandedZone {
  /** The given name, with the letter case of the time zone database. */
  readonly timeZone: string;
  /** Ascending, from 1970 to 2100; empty for a zone that always was UTC. */
  readonly zoneTransitions: readonly ZoneTransition[];
}

const END_MS = Date.UTC(2101, 0, 1);
/**
 * How often a zone's UTC offset is sampled. Two changes between samples could cancel each other and be missed, but the
 * closest pair since 1970 is 6.96 days apart (America/Boa_Vista in October 2000; found by sampling all zones day by
 * day).
 */
const STRIDE_MS = 4 * 24 * 60 * 60 * 1000;
const SAMPLES_PER_STEP = 500;
const SECOND_MS = 1000;
const FORMATTED = /^(\d+)\/(\d+)\/(\d+), (\d+):(\d+):(\d+)$/;

/**
 * Expands an IANA zone through Intl; exact to the second, some 30 ms of work.
 * @throws Problem VALIDATION_ERROR on time_zone for a zone that the platform does not know
 */
export function expandZone(name: string): ExpandedZone {
  const steps = expansionSteps(name);
  let step = steps.next();
  while (!step.done) step = steps.next();
  return step.value;
}

/** Like `expandZone`, for background work: it pauses every few milliseconds, so that draws needn't wait for it. */
export async function expandZoneInSteps(name: string, pause: () => Promise<void>): Promise<ExpandedZone> {
  const steps = expansionSteps(name);
  for (;;) {
    await pause();
    const step = steps.next();
    if (step.done) return step.value;
  }
}

function* expansionSteps(name: string): Generator<void, ExpandedZone> {
  const format = zoneFormat(name);
  const resolved = format.resolvedOptions().timeZone;
  const timeZone = resolved.toLowerCase() === name.toLowerCase() ? resolved : name;
  if (resolved === "UTC") return { timeZone, zoneTransitions: [] };
  const offsetAt = (time: number): number => offsetSeconds(format, time);
  const zoneTransitions: ZoneTransition[] = [];
  let offset = offsetAt(0);
  if (offset !== 0) zoneTransitions.push({ from: 0, offsetSeconds: offset });
  for (let from = 0, samples = 0; from < END_MS; samples++) {
    if (samples % SAMPLES_PER_STEP === 0) yield;
    const to = Math.min(from + STRIDE_MS, END_MS);
    if (offsetAt(to) === offset) {
      from = to;
      continue;
    }
    from = firstChange(offsetAt, from, to);
    offset = offsetAt(from);
    zoneTransitions.push({ from, offsetSeconds: offset });
  }
  return { timeZone, zoneTransitions };
}

/** Bounds the cache. There are only some 600 zones, but callers can write each name in any letter case. */
const ZONES_KEPT = 1000;

/** Expands each zone once, since most definitions share one. */
export class ZoneCache {
  readonly #zones = new Map<string, ExpandedZone>();

  expand(name: string): ExpandedZone {
    const zone = this.#zones.get(name) ?? expandZone(name);
    if (this.#zones.size >= ZONES_KEPT) this.#zones.clear();
    this.#zones.set(name, zone);
    return zone;
  }
}

/** The first whole second in (from, to] at which the offset differs from that at `from`. */
function firstChange(offsetAt: (time: number) => number, from: number, to: number): number {
  const before = offsetAt(from);
  let unchanged = from;
  let changed = to;
  while (changed - unchanged > SECOND_MS) {
    const middle = unchanged + Math.floor((changed - unchanged) / (2 * SECOND_MS)) * SECOND_MS;
    if (offsetAt(middle) === before) unchanged = middle;
    else changed = middle;
  }
  return changed;
}

function zoneFormat(timeZone: string): Intl.DateTimeFormat {
  try {
    return new Intl.DateTimeFormat("en-US", {
      timeZone,
      hourCycle: "h23",
      year: "numeric",
      month: "numeric",
      day: "numeric",
      hour: "numeric",
      minute: "numeric",
      second: "numeric",
    });
  } catch (error) {
    if (!(error instanceof RangeError)) throw error;
    throw invalidField("time_zone", "the name of an IANA time zone, such as Europe/Berlin");
  }
}

function offsetSeconds(format: Intl.DateTimeFormat, time: number): number {
  const parts = FORMATTED.exec(format.format(time));
  invariant(parts !== null, "Intl must format a time as month/day/year, hour:minute:second");
  const [month, day, year, hour, minute, second] = parts.slice(1).map(Number) as [
    number,
    number,
    number,
    number,
    number,
    number,
  ];
  return (Date.UTC(year, month - 1, day, hour, minute, second) - time) / SECOND_MS;
}
