import { formatCivilDate } from "../../../sequence/definition/civil-date.js";
import { dayOfPeriod } from "../../../sequence/public/definitions.js";
import type { Api } from "../../api-calls/calls.js";
import { parseDefinition, readConfig } from "../../api-calls/format-history.js";
import { type ScopeOptions, scopeFields } from "../base/scope-options.js";

/** A period's name as numbers show it: 2027 for 2027-FY04. */
export function plainPeriod(period: string): string {
  return period.replace(/-FY\d+$/, "");
}

/**
 * The next number of a counter that was just changed; null if a draw would be refused or the number can't be read. It
 * never fails, because the change has been made.
 * @param period default: the current one
 */
export async function readNextNumber(client: Api, prefix: string, scope: ScopeOptions, period = "") {
  const request = { prefix, ...scopeFields(scope) };
  try {
    const status = await client.call("getStatus", request);
    if (period === "" || plainPeriod(period) === plainPeriod(status.period)) return status.next_full_number;
    const day = dayOfPeriod(plainPeriod(period), parseDefinition(prefix, await readConfig(client, prefix)));
    if (day === undefined) return null;
    const preview = await client.call("previewNumbers", { ...request, count: 1, document_date: formatCivilDate(day) });
    return preview.full_numbers[0] ?? null;
  } catch {
    return null;
  }
}
