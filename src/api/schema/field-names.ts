import { snakeCase } from "./problem.js";
import { EDGE_NAMES } from "./setting-names.js";

const SETTINGS: ReadonlyMap<string, { readonly rest: string }> = new Map(Object.entries(EDGE_NAMES));

/** REST's name of a command's field. */
export function restName(field: string): string {
  return SETTINGS.get(field)?.rest ?? snakeCase(field);
}

/** A journalled change by REST's names, without the table that its time zone was expanded to. */
export function namedChange(change: Readonly<Record<string, unknown>>): Record<string, unknown> {
  const named: Record<string, unknown> = {};
  for (const [field, value] of Object.entries(change)) {
    if (field !== "zoneTransitions") named[restName(field)] = value;
  }
  return named;
}
