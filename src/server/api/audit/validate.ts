import { type Static, Type } from "typebox";
import { PREFIX_SYNTAX } from "../../../sequence/public/names.js";
import { type SeriesCount, validateSeries } from "../../../sequence/public/queries.js";
import type { SeriesRef } from "../../../sequence/public/requests.js";
import { defineEndpoint } from "../endpoint/endpoint.js";
import { queryExisting } from "../endpoint/results.js";
import { validationExample } from "../schema/examples.js";
import {
  CURSOR_EXPECTED,
  cursorField,
  flagField,
  PAGE_LIMIT_DEFAULT,
  pageLimitField,
  patternField,
} from "../schema/fields.js";
import { invalidField } from "../schema/problem.js";
import { optional } from "../schema/purpose.js";
import { nextPage, nullableInteger, seriesPeriod, seriesScope } from "../schema/responses.js";

const countSchema = Type.Object({
  prefix: Type.String(),
  period: seriesPeriod,
  scope_key: seriesScope,
  first_counter: nullableInteger,
  last_counter: nullableInteger,
  issued: Type.Integer({ description: "How many numbers were issued and haven't been confirmed, released or voided" }),
  reserved: Type.Integer(),
  confirmed: Type.Integer(),
  released: Type.Integer(),
  void: Type.Integer(),
  skipped: Type.Integer(),
  problems: Type.Array(Type.String(), { description: "What is wrong with the series; empty if it is valid" }),
});

export const VALIDATE_NUMBERS = defineEndpoint({
  name: "validateNumbers",
  route: "GET /validate",
  rpc: "validate",
  access: "reader",
  tag: "audit",
  summary: "Check that every number in each series is accounted for",
  request: {
    prefix: optional(patternField, "Limit the results to this sequence or pattern"),
    issued_twice: optional(
      flagField,
      "Only include series with duplicates (a number issued twice without being released in between)",
    ),
    after: Type.Optional(cursorField),
    limit: Type.Optional(pageLimitField),
    short_pages: optional(
      flagField,
      "End the page after a limited amount of work. It can then be empty and still have a `next`",
    ),
  },
  response: Type.Object({
    valid: Type.Boolean({
      description: "True if no series on this page has a problem. Follow `next` to check the others",
    }),
    series: Type.Array(countSchema),
    next: nextPage,
  }),
  example: { response: validationExample },
  handler: async (
    { prefix, after: cursor = "", limit = PAGE_LIMIT_DEFAULT, issued_twice = false, short_pages: mayEndEarly = false },
    { backend, readOptions },
  ) => {
    const after = cursor === "" ? undefined : parseCursor(cursor);
    const query = { prefix, after, limit, onlyRepeated: issued_twice, mayEndEarly } as const;
    const { series, next: last } = await queryExisting(backend, validateSeries, query, "linearizable", readOptions);
    return {
      valid: series.every(({ problems }) => problems.length === 0),
      series: series.map(countJson),
      next: last === undefined ? null : [last.prefix, last.period, last.scopeKey].join("~"),
    };
  },
});

/** The last series of the previous page, as prefix~period~scope key. For example: INV~2026~site=SG. */
const SERIES_CURSOR = new RegExp(`^(${PREFIX_SYNTAX})~([0-9A-Z-]{0,11})~(.*)$`);

function parseCursor(text: string): SeriesRef {
  const [, prefix, period = "", scopeKey = ""] = SERIES_CURSOR.exec(text) ?? [];
  if (prefix === undefined) throw invalidField("after", CURSOR_EXPECTED);
  return { prefix, period, scopeKey };
}

function countJson({
  prefix,
  period,
  scopeKey,
  first,
  last,
  states,
  problems,
}: SeriesCount): Static<typeof countSchema> {
  return {
    prefix,
    period,
    scope_key: scopeKey,
    first_counter: first ?? null,
    last_counter: last ?? null,
    ...states,
    problems: [...problems],
  };
}
