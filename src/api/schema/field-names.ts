import { snakeCase } from "./problem.js";
import { EDGE_NAMES } from "./setting-names.js";

const SETTINGS: ReadonlyMap<string, { readonly rest: string }> = new Map(Object.entries(EDGE_NAMES));

/** Translates a field of a command to its REST name. */
export function restName(field: string): string {
  return SETTINGS.get(field)?.rest ?? snakeCase(field);
}

/** Gives a journalled change REST's field names, and drops the expanded time zone table. */
export function namedChange(change: Readonly<Record<string, unknown>>): Record<string, unknown> {
  const named: Record<string, unknown> = {};
  for (const [field, value] of Object.entries(change)) {
    if (field !== "zoneTransitions") named[restName(field)] = value;
  }
  return named;
}
