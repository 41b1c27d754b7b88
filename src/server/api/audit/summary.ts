import { setImmediate as turn } from "node:timers/promises";
import { type Static, Type } from "typebox";
import { EMPTY_SCOPE } from "../../../sequence/public/definitions.js";
import { countMonths, findCounter, findPeriodEntries } from "../../../sequence/public/queries.js";
import type { SeriesName } from "../../../sequence/public/reports.js";
import { defineEndpoint } from "../endpoint/endpoint.js";
import { queryExisting } from "../endpoint/results.js";
import { summaryExample } from "../schema/examples.js";
import { closedPeriodField, prefixField } from "../schema/fields.js";
import { optional } from "../schema/purpose.js";
import { seriesPeriod, seriesScope } from "../schema/responses.js";
import { resolvePeriod } from "./resolve-period.js";

const countSchema = Type.Object({
  month: Type.String({ description: "The month in which the documents are dated" }),
  period: seriesPeriod,
  scope_key: seriesScope,
  first_full_number: Type.String(),
  last_full_number: Type.String(),
  first_counter: Type.Integer(),
  last_counter: Type.Integer(),
  total: Type.Integer({ description: "How many numbers were issued for documents dated in this month" }),
  cancelled: Type.Integer({ description: "How many of the month's numbers are void or released" }),
  reserved: Type.Integer({ description: "How many of the month's numbers are still reserved" }),
});

type MonthCount = Static<typeof countSchema>;

/** The figures that tax authorities ask for at the end of a month or year. */
export const SUMMARISE_NUMBERS = defineEndpoint({
  name: "summariseNumbers",
  route: "GET /summary/:prefix",
  access: "reader",
  tag: "audit",
  summary: "Summarize each series by document month: first and last number, total, and cancelled count",
  request: {
    prefix: prefixField,
    period: optional(closedPeriodField, "Only count documents that are dated in this period; defaults to all periods"),
  },
  // All of the period's records are read before the first byte of the response.
  isLongRead: true,
  response: Type.Object({ prefix: Type.String(), months: Type.Array(countSchema) }),
  example: { response: summaryExample },
  handler: async ({ prefix, period }, { backend, readOptions }) => {
    const { calendars, days } = await resolvePeriod(backend, prefix, period);
    const search = { prefix, days, withMoved: false } as const;
    const found =
      period === undefined ? undefined : await queryExisting(backend, findPeriodEntries, search, "local", readOptions);
    const counting = {
      prefix,
      days,
      calendars,
      time: Date.now(),
      ...(found && { entries: found.entries }),
    } as const;
    const counts = await queryExisting(backend, countMonths, counting, "local", readOptions);
    const fullNumber = async ({ period, scope_key: scopeKey, epoch }: SeriesName, counter: number) => {
      const query = { prefix, counter, period, scope: EMPTY_SCOPE, scopeKey } as const;
      const uses = (await queryExisting(backend, findCounter, query, "local", readOptions)).numbers;
      return uses.findLast(({ draw }) => (draw.epoch ?? 0) === epoch)?.fullNumber ?? "";
    };
    const byMonth = new Map<string, MonthCount[]>();
    for (const { series, count } of counts) {
      const [first, last] = await Promise.all([
        fullNumber(series, count.first_counter),
        fullNumber(series, count.last_counter),
      ]);
      await turn();
      const ofMonth = byMonth.get(count.month) ?? [];
      byMonth.set(count.month, ofMonth);
      ofMonth.push({
        period: series.period,
        scope_key: series.scope_key,
        first_full_number: first,
        last_full_number: last,
        ...count,
      });
    }
    return { prefix, months: await inOrder(byMonth) };
  },
});

/** Sorts one month at a time, because years of daily counters would hold the node's thread. */
async function inOrder(byMonth: ReadonlyMap<string, readonly MonthCount[]>): Promise<MonthCount[]> {
  const sorted: MonthCount[] = [];
  for (const month of [...byMonth.keys()].sort()) {
    const keyed = (byMonth.get(month) ?? []).map((count) => ({ key: `${count.period}/${count.scope_key}`, count }));
    for (const { count } of keyed.sort((a, b) => (a.key < b.key ? -1 : 1))) sorted.push(count);
    await turn();
  }
  return sorted;
}
