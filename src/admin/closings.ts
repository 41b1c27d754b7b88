import type { Body } from "./responses.js";

export type Closing = Body<"listClosings">["closings"][number];

/** Finds the closing that covers any of the dates. A hard close comes first, because reopening the other period wouldn't help. */
export function closingOf(closings: readonly Closing[], dates: readonly string[]): Closing | undefined {
  const covering = closings.filter(({ first_day, last_day }) =>
    dates.some((date) => first_day <= date && date <= last_day),
  );
  return covering.find(({ mode }) => mode === "hard") ?? covering[0];
}
