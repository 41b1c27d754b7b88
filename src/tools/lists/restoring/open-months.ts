// A period that was closed for good before the restore can't have lost anything. So a long history is only read from
// the first record of its open months, and the time to recover doesn't grow with the books' age.

import { compareMessageIds } from "../../../sequence/public/reports.js";
import type { Api } from "../../api-calls/calls.js";
import type { Closing } from "../../api-calls/closings.js";
import { FORBIDDEN, unless } from "../../api-calls/errors.js";
import { collect, first, items } from "../../api-calls/pages.js";
import type { MonthExport } from "../reconciling/period-numbers.js";

/** Months for which the lists have no rows are searched this far back and ahead. */
const [MONTHS_BACK, MONTHS_AHEAD] = [120, 12];

export function closedForGoodTest(closings: readonly Closing[]): (date: string) => boolean {
  const hard = closings.filter(({ mode }) => mode === "hard");
  return (date) => hard.some(({ first_day: firstDay, last_day: lastDay }) => firstDay <= date && date <= lastDay);
}

/** The message id of the latest restore or recovery; undefined if there was none, or the key may not see it. */
export async function findRestore(client: Api): Promise<string | undefined> {
  const records = items(client, "listAllRecords", { kind: "restoreNoted", order: "desc", limit: 1 });
  return (await unless(FORBIDDEN, first(records)))?.message_id;
}

/**
 * Like `closedForGoodTest`, but ignores the closes since the restore. One that was redone too early says nothing about
 * what its period has lost.
 */
export async function closedBeforeRestoreTest(
  client: Api,
  { prefix, closings, restoreId }: { prefix: string; closings: readonly Closing[]; restoreId: string | undefined },
): Promise<(date: string) => boolean> {
  const isClosed = closedForGoodTest(closings);
  if (restoreId === undefined || !closings.some(({ mode }) => mode === "hard")) return isClosed;
  const { entries } = await collect(items(client, "listRecords", { prefix, kind: "periodClosed" }));
  const wasClosed = closedForGoodTest(
    entries
      .filter(({ message_id: id }) => compareMessageIds(id, restoreId) < 0)
      .map(({ mode = "", first_day = "", last_day = "", hard_until }) => ({
        mode,
        first_day,
        last_day: hard_until || last_day,
      })),
  );
  // The trail also has the closes of a deleted sequence with the same name.
  return (date) => isClosed(date) && wasClosed(date);
}

interface Search {
  readonly prefix: string;
  /** YYYY-MM-DD. */
  readonly today: string;
  /** The months of the rows that will be compared, as YYYY-MM. */
  readonly listedMonths: Iterable<string>;
  readonly isClosed: (date: string) => boolean;
  readonly exportMonth: MonthExport;
}

/** The id of the last record before any that concerns an open month; undefined if the whole trail must be read. */
export async function findClosedEnd(client: Api, search: Search): Promise<string | undefined> {
  const { prefix, today, listedMonths, isClosed, exportMonth } = search;
  const [year = 0, month = 0] = today.split("-").map(Number);
  const near = Array.from({ length: MONTHS_BACK + MONTHS_AHEAD }, (_, index) =>
    new Date(Date.UTC(year, month - MONTHS_BACK + index)).toISOString().slice(0, "YYYY-MM".length),
  );
  const open = [...new Set([...listedMonths, ...near])].filter((one) => !daysOf(one).every(isClosed));
  const findStart = async () => {
    const starts: string[] = [];
    for (const one of open) {
      const line = await first(exportMonth(one));
      if (line !== undefined) starts.push(JSON.parse(line).message_id);
    }
    return starts.sort(compareMessageIds)[0];
  };
  // Unlike the trail's pages, a download doesn't wait for a rate limit. A mistyped year may be no valid period.
  const start = await unless(["RATE_LIMIT_EXCEEDED", "VALIDATION_ERROR"], findStart());
  if (start === undefined) return undefined;
  return (await first(items(client, "listRecords", { prefix, order: "desc", after: start, limit: 1 })))?.message_id;
}

function daysOf(month: string): readonly string[] {
  const days = Array.from({ length: 31 }, (_, index) => `${month}-${String(index + 1).padStart(2, "0")}`);
  return days.filter((day) => new Date(day).getUTCDate() === Number(day.slice(-2)));
}
