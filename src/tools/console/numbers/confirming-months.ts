import type { FoundNumbers } from "../../api-calls/responses.js";
import type { Connection } from "../api/connection.js";
import { loadFigures } from "../sequences/reports/report.js";
import { useLoaded, useShared } from "../state.js";
import { keyOf, readDate } from "./document-numbers.js";

type Found = FoundNumbers["numbers"][number];

/** A report is expensive, and a search can find a number in thousands of tenants' sequences. */
const NUMBERS_MAX = 20;

/**
 * Tells which of these numbers are in a month that has confirmations. It is false for all until the reports have loaded,
 * so that they don't delay a search.
 */
export function useConfirmingMonths(numbers: readonly Found[]): (number: Found) => boolean {
  const { connection } = useShared();
  const checked = numbers.slice(0, NUMBERS_MAX);
  const subject = checked.map((number) => `${keyOf(number)} ${number.document_date}`).join();
  const { value } = useLoaded((signal) => loadConfirming(connection, checked, signal), subject);
  return (number) => value?.has(keyOf(number)) === true;
}

async function loadConfirming(connection: Connection, numbers: readonly Found[], signal: AbortSignal) {
  const months = new Map<string, boolean>();
  const confirming = new Set<string>();
  for (const number of numbers) {
    const month = (await readDate(connection.until(signal), number)).slice(0, "2026-11".length);
    const key = `${number.prefix} ${month}`;
    if (!months.has(key)) {
      const { unconfirmed } = await loadFigures(connection, number.prefix, month, signal);
      months.set(key, typeof unconfirmed === "number");
    }
    if (months.get(key)) confirming.add(keyOf(number));
  }
  return confirming;
}
