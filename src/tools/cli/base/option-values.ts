import { InvalidArgumentError } from "@commander-js/extra-typings";
import { KEYS_MAX } from "../../../sequence/public/requests.js";

/** Parsers for option and argument values. They reject input that the server might misinterpret. */

export function counter(text: string): number {
  return integer(text, 0, Number.MAX_SAFE_INTEGER);
}

export function count(text: string): number {
  return integer(text, 1, 1_000_000);
}

export function seconds(text: string): number {
  return integer(text, 1, 366 * 86_400);
}

export function pageLimit(text: string): number {
  return integer(text, 1, 1000);
}

export function version(text: string): number {
  return integer(text, 1, Number.MAX_SAFE_INTEGER);
}

export function milliseconds(text: string): number {
  return integer(text, 1, 2 ** 31 - 1);
}

export function nodeId(text: string): number {
  return integer(text, 1, 65_535);
}

export function port(text: string): number {
  return integer(text, 1, 65_535);
}

export function days(text: string): number {
  return integer(text, 1, 3650);
}

export function keysMax(text: string): number {
  return integer(text, 1, KEYS_MAX);
}

export function safetyDistance(text: string): number {
  return integer(text, 0, 1_000_000_000);
}

const PERIOD_MS: Readonly<Record<string, number>> = { m: 60_000, h: 3_600_000, d: 86_400_000 };
/** The longest delay that setTimeout supports. */
const PERIOD_DAYS_MAX = 24;

/** Parses a duration such as 30m, 24h or 7d into milliseconds. */
export function period(text: string): number {
  const [, count, unit = ""] = /^([1-9]\d{0,4})([mhd])$/.exec(text) ?? [];
  const value = Number(count) * (PERIOD_MS[unit] ?? Number.NaN);
  if (value <= PERIOD_DAYS_MAX * 86_400_000) return value;
  throw new InvalidArgumentError(`It must be a duration such as 30m, 24h or 7d, at most ${PERIOD_DAYS_MAX}d.`);
}

/** Stricter than Number(), which also accepts "", "1e3" and "0x10". */
function integer(text: string, min: number, max: number): number {
  const value = /^-?\d+$/.test(text) ? Number(text) : Number.NaN;
  if (Number.isSafeInteger(value) && value >= min && value <= max) return value;
  throw new InvalidArgumentError(`It must be an integer from ${min} to ${max}.`);
}

/** Parses how many hours a client's old API keys stay valid after a rotation: at most 90 days. */
export function overlapHours(text: string): number {
  return integer(text, 0, 2160);
}
