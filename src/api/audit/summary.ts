import { type Static, Type } from "typebox";
import { civilFromDays, padded } from "../../sequence/definition/civil-date.js";
import type { Backend, ProposeOptions } from "../backend.js";
import { defineEndpoint } from "../endpoint/endpoint.js";
import { summaryExample } from "../schema/examples.js";
import { closedPeriodField, prefixField } from "../schema/fields.js";
import { type DocumentCount, NumbersByDocument, numberFinder } from "./by-document-date.js";
import { daysChosen, RecordExports } from "./export-pages.js";

const countSchema = Type.Object({
  month: Type.String({ description: "Of the documents" }),
  period: Type.String(),
  scope_key: Type.String(),
  first_full_number: Type.String(),
  last_full_number: Type.String(),
  first_counter: Type.Integer(),
  last_counter: Type.Integer(),
  total: Type.Integer({ description: "Numbers issued for documents of the month" }),
  cancelled: Type.Integer({ description: "Of these, void or released" }),
});

/** What authorities ask for at the end of a month or year. */
export const SUMMARISE_NUMBERS = defineEndpoint({
  name: "summariseNumbers",
  route: "GET /summary/:prefix",
  access: "reader",
  tag: "audit",
  summary: "First and last number, how many, and how many cancelled, by series and month of the documents",
  request: { prefix: prefixField, period: Type.Optional(closedPeriodField) },
  // Every record is read before the first byte of the answer.
  extraTimeoutMs: 600_000,
  response: Type.Object({ prefix: Type.String(), months: Type.Array(countSchema) }),
  example: { response: summaryExample },
  handler: async ({ prefix, period }, { backend, shared, readOptions }) => {
    const { definition, days } = await daysChosen(backend, prefix, period);
    const isChosen = (day: number) => days === undefined || (day >= days.first && day <= days.last);
    const numbers = new NumbersByDocument(definition, (day) => (isChosen(day) ? monthOf(day) : undefined));
    for await (const lines of shared(RecordExports).pages({ prefix }, readOptions, (page) => page.lines)) {
      for (const line of lines) numbers.read(JSON.parse(line));
    }
    const months: Static<typeof countSchema>[] = [];
    for (const count of numbers.counts(Date.now())) months.push(await written(backend, prefix, count, readOptions));
    return { prefix, months: months.sort(byMonth) };
  },
});

function monthOf(day: number): string {
  const { year, month } = civilFromDays(day);
  return `${padded(year, 4)}-${padded(month, 2)}`;
}

function byMonth(one: Static<typeof countSchema>, other: Static<typeof countSchema>): number {
  const [a, b] = [one, other].map(({ month, period, scope_key }) => `${month}/${period}/${scope_key}`);
  return String(a) < String(b) ? -1 : 1;
}

async function written(
  backend: Backend,
  prefix: string,
  { group, period, scopeKey, epoch, first, last, total, cancelled }: DocumentCount,
  options: ProposeOptions,
): Promise<Static<typeof countSchema>> {
  /** Records don't hold the text of reserved numbers, or of those inside a range. */
  const textOf = async ({ counter, text }: DocumentCount["first"]): Promise<string> => {
    if (text !== "") return text;
    return (await numberFinder(backend, prefix, options)({ period, scopeKey, epoch }, counter))?.fullNumber ?? "";
  };
  return {
    month: group,
    period,
    scope_key: scopeKey,
    first_full_number: await textOf(first),
    last_full_number: await textOf(last),
    first_counter: first.counter,
    last_counter: last.counter,
    total,
    cancelled,
  };
}
