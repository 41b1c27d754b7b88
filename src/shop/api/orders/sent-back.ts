import { Problem } from "../../../api/wire/problem.js";
import { lostChanges } from "../../../api/wire/stray-fields.js";

/**
 * Callers read a record, change one field, and send back all of it. What comes as it was read passes; a change that the call would lose
 * is refused. Values that change by themselves may be older.
 */
const CHANGES_BY_ITSELF: readonly string[] = ["updated_at", "updated_by", "user"];

/** @throws Problem VALIDATION_ERROR */
export function requireSentBack(given: object, stored: object, sentBack: readonly string[]): void {
  const fields = sentBack.filter((field) => field in stored && !CHANGES_BY_ITSELF.includes(field));
  const [first, ...others] = lostChanges(comparable(given), comparable(stored), fields);
  if (first === undefined) return;
  throw new Problem("VALIDATION_ERROR", [first, ...others].map(({ message }) => message).join("; "));
}

/** Programs write an instant in their own way: with or without fractions of a second, in UTC or not. */
function comparable(record: object): Readonly<Record<string, unknown>> {
  const { created_at: time } = record as { readonly created_at?: unknown };
  const instant = typeof time === "string" ? Date.parse(time) : Number.NaN;
  return Number.isNaN(instant) ? { ...record } : { ...record, created_at: Math.floor(instant / 1000) };
}

/** What a program sends that has no value for a field. */
const NOTHING: readonly unknown[] = [undefined, null, 0, ""];

/**
 * A new record begins with some values, whatever its caller sends.
 * @param start by field; undefined: this call chooses it
 * @throws Problem VALIDATION_ERROR
 */
export function requireStart(given: object, start: Readonly<Record<string, unknown>>): void {
  const sent: Readonly<Record<string, unknown>> = { ...given };
  const lost = Object.entries(start).filter(
    ([field, first]) => !NOTHING.includes(sent[field]) && sent[field] !== first,
  );
  if (lost.length === 0) return;
  const words = lost.map(([field, first]) => `${field}: expected ${first === undefined ? "" : `${first}, or `}nothing`);
  throw new Problem("VALIDATION_ERROR", words.join("; "));
}
