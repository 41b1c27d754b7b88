import type { Body } from "./responses.js";

export type Closing = Body<"listClosings">["closings"][number];

/**
 * Finds a closed period that contains any of the dates. It prefers one that is closed permanently ("hard"), so that the
 * user isn't advised to reopen one period while another would still block the change.
 */
export function closingOf(closings: readonly Closing[], dates: readonly string[]): Closing | undefined {
  const covering = closings.filter(({ first_day, last_day }) =>
    dates.some((date) => first_day <= date && date <= last_day),
  );
  return covering.find(({ mode }) => mode === "hard") ?? covering[0];
}

/** A report only knows Folio's side, so it can't show that a number never reached its invoice. */
export const RECONCILE_FIRST = "Reconcile first: a close doesn't compare Folio's numbers with your invoices";
