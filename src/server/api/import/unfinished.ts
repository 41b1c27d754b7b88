import { type Static, Type } from "typebox";
import { instantText } from "../../../lib/time.js";
import { civilFromDays } from "../../../sequence/definition/civil-date.js";
import {
  type Definition,
  dayOfPeriod,
  EMPTY_SCOPE,
  periodEndDays,
  periodStartDays,
  scopeValuesOf,
} from "../../../sequence/public/definitions.js";
import { isPattern } from "../../../sequence/public/names.js";
import { listUnfinishedImports, previewNumbers, readDefinition } from "../../../sequence/public/queries.js";
import { refused, type UnfinishedImport } from "../../../sequence/public/requests.js";
import type { Backend } from "../backend.js";
import { noticeOr } from "../endpoint/after-commit.js";
import { defineEndpoint } from "../endpoint/endpoint.js";
import { queryExisting } from "../endpoint/results.js";
import { closedPeriodField, fullNumberField, patternField, prefixField, reasonField } from "../schema/fields.js";
import { refusalProblem } from "../schema/problem.js";
import { optional, withPurpose } from "../schema/purpose.js";
import { authorProperties } from "../schema/requests.js";
import { seriesPeriod, seriesScope } from "../schema/responses.js";

/**
 * Since level 12, list ends have an index. Older ones can only be found by scanning series, and a full scan could take
 * too long. These limit how many series are scanned for a sequence's status, and for a listing by pattern.
 */
export const STATUS_SERIES_MAX = 100;
const PATTERN_SERIES_MAX = 2000;

export const unfinishedImportSchema = Type.Object({
  prefix: Type.String(),
  period: seriesPeriod,
  scope_key: seriesScope,
  last_counter: Type.Integer(),
  last_full_number: Type.String({ description: "Where the list ends in this series" }),
  skipped: Type.Boolean({
    description: "The counter has already passed that number, so the missing ones are a gap until they are imported",
  }),
  noted_by: Type.String({
    description:
      "The caller that noted the end. Empty, like noted_at and message_id, if that was below feature level 12",
  }),
  noted_at: Type.String(),
  message_id: Type.String({ description: "The audit record that noted the end" }),
});

/** Converts a list end to JSON. `note` says who recorded it, and when. */
export function unfinishedJson({ note, ...end }: UnfinishedImport): Static<typeof unfinishedImportSchema> {
  return {
    prefix: end.prefix,
    period: end.period,
    scope_key: end.scopeKey,
    last_counter: end.counter,
    last_full_number: end.fullNumber,
    skipped: end.isSkipped,
    noted_by: note?.principal ?? "",
    noted_at: note === undefined ? "" : instantText(note.time),
    message_id: note?.messageId ?? "",
  };
}

/** A sequence's unfinished imports, for the response to a call that has just read or changed it. */
export async function unfinishedImportsOf(backend: Backend, prefix: string, period?: string) {
  const query = { prefix, period, seriesMax: STATUS_SERIES_MAX } as const;
  return (await backend.query(listUnfinishedImports, query, "local")).answer.imports;
}

export const LIST_UNFINISHED_IMPORTS = defineEndpoint({
  name: "listUnfinishedImports",
  route: "GET /imports",
  access: "reader",
  tag: "administration",
  summary: "List the imports that haven't reached the end of their list",
  request: {
    prefix: optional(patternField, "Limit the results to this sequence or pattern"),
    period: optional(
      closedPeriodField,
      "Only include series that share a day with this period; defaults to all periods",
    ),
  },
  response: Type.Object({
    imports: Type.Array(unfinishedImportSchema),
    more: Type.Boolean({ description: "There are more than the 1000 that are listed" }),
  }),
  example: {
    response: {
      imports: [
        {
          prefix: "INV",
          period: "2025",
          scope_key: "",
          last_counter: 500,
          last_full_number: "INV2025-0500",
          skipped: false,
          noted_by: "admin",
          noted_at: "2026-11-20T09:30:00.000Z",
          message_id: "57-0",
        },
      ],
      more: false,
    },
  },
  handler: async ({ prefix, period }, { backend, readOptions }) => {
    const isOne = prefix !== undefined && !isPattern(prefix);
    if (isOne) await queryExisting(backend, readDefinition, { prefix, orShared: true }, "linearizable");
    const seriesMax = isOne ? Number.MAX_SAFE_INTEGER : PATTERN_SERIES_MAX;
    const query = { prefix, period, seriesMax } as const;
    const { imports, isMore } = (await backend.query(listUnfinishedImports, query, "linearizable", readOptions)).answer;
    return { imports: imports.map(unfinishedJson), more: isMore };
  },
});

export const GIVE_UP_IMPORT = defineEndpoint({
  name: "giveUpImport",
  route: "POST /import/:prefix/give-up",
  rpc: "giveUpImport",
  access: "operator",
  tag: "administration",
  summary: "Give up the rest of an unfinished import in one series, so that draws don't skip to the end of its list",
  request: {
    prefix: prefixField,
    last_full_number: withPurpose(fullNumberField, "The end of the import's list, as a status shows it"),
    reason: reasonField,
    ...authorProperties,
  },
  response: Type.Object({
    message: Type.String(),
    message_id: Type.String({ description: "The id of the audit record" }),
    warning: Type.Optional(
      Type.String({ description: "Names the next number, which the previous system may have used" }),
    ),
  }),
  example: {
    request: { last_full_number: "INV2025-9999999", reason: "a typo in the list" },
    response: {
      message: "INV no longer skips to INV2025-9999999",
      message_id: "58-0",
      warning: reuseWarning("INV2025-0348"),
    },
  },
  handler: async ({ prefix, last_full_number: given, reason }, { backend, propose, readOptions }) => {
    const fullNumber = given.normalize("NFC");
    const { definition } = await queryExisting(backend, readDefinition, { prefix }, "linearizable");
    const query = { prefix, fullNumber, seriesMax: Number.MAX_SAFE_INTEGER } as const;
    const { imports } = (await backend.query(listUnfinishedImports, query, "local", readOptions)).answer;
    const end = imports.find(({ isSkipped }) => !isSkipped) ?? imports[0];
    if (end === undefined) {
      throw refusalProblem(refused("NOT_FOUND", "fullNumber", "noListEnd", { prefix, number: given }), fieldName);
    }
    const { period, scopeKey, counter } = end;
    const command = { kind: "giveUpImport", prefix, period, scopeKey, counter, fullNumber, reason } as const;
    const { messageId } = await propose(command, "importGivenUp", fieldName);
    // The change is made, so a failed read must not fail the call.
    const next = await noticeOr(undefined, nextNumberIn(backend, definition, end));
    return {
      message: `${prefix} no longer skips to ${fullNumber}`,
      message_id: messageId,
      warning: reuseWarning(next),
    };
  },
});

function reuseWarning(next: string | undefined): string {
  const risk =
    next === undefined
      ? "your previous system may have used this counter's next number"
      : `the next number is ${next}, and your previous system may have used it`;
  return `${risk}: if it did, import its remaining numbers before the next draw`;
}

/** The next number of an import's series; undefined if a draw would be refused. */
async function nextNumberIn(backend: Backend, definition: Definition, { prefix, period, scopeKey }: UnfinishedImport) {
  const scope = scopeValuesOf(definition.scope, scopeKey) ?? EMPTY_SCOPE;
  const day = period === "" ? undefined : dayOfPeriod(period, definition);
  // A preview needs a date in the period that a draw would accept, so try today, the last day and the first day. A
  // chronological series may reject the first day, and a future period's last day may be too far ahead.
  const ends = day === undefined ? [] : [periodEndDays(day, definition), periodStartDays(day, definition)];
  for (const date of [undefined, ...ends.map(civilFromDays)]) {
    const preview = await queryExisting(backend, previewNumbers, { prefix, scope, count: 1, date }, "local");
    if (preview.period === period && preview.refusal === undefined) return preview.fullNumbers[0];
  }
  return undefined;
}

function fieldName(field: string): string {
  return field === "fullNumber" ? "last_full_number" : field;
}
