import { type Static, Type } from "typebox";
import { instantText } from "../../../lib/time.js";
import { formatCivilDate } from "../../../sequence/definition/civil-date.js";
import {
  type Definition,
  daysOfPeriod,
  declareUnusedBy,
  defaultDefinition,
} from "../../../sequence/public/definitions.js";
import { shownCounter } from "../../../sequence/public/formats.js";
import { isPattern, isPrefix, selects } from "../../../sequence/public/names.js";
import {
  type Gap,
  type GapCursor,
  type GapPosition,
  isAbsent,
  listGaps,
  readDefinition,
} from "../../../sequence/public/queries.js";
import { RESERVATION_EXPIRED } from "../../../sequence/public/reports.js";
import type { SlotState } from "../../../sequence/public/requests.js";
import { defineEndpoint } from "../endpoint/endpoint.js";
import { queryExisting } from "../endpoint/results.js";
import { gapsExample } from "../schema/examples.js";
import {
  CURSOR_EXPECTED,
  closedPeriodField,
  cursorField,
  flagField,
  gapStateField,
  instantField,
  PAGE_LIMIT_DEFAULT,
  pageLimitField,
  patternField,
} from "../schema/fields.js";
import { invalidField } from "../schema/problem.js";
import { optional, withPurpose } from "../schema/purpose.js";
import { nextPage, nullable, nullableText, principalName, seriesPeriod, seriesScope } from "../schema/responses.js";
import { parseTime } from "./filter.js";

const selectionField = withPurpose(patternField, "A sequence or a pattern");

const counterTextField = Type.String({
  description: "The counter's text if the current format has letters, such as 0014 for 20; otherwise its digits",
});

const gapSchema = Type.Object({
  state: Type.String({ description: "reserved, released, void or skipped" }),
  period: seriesPeriod,
  scope_key: seriesScope,
  epoch: Type.Integer({ description: "How many times the counter had been restarted" }),
  first_counter: Type.Integer(),
  last_counter: Type.Integer(),
  count: Type.Integer(),
  first_full_number: nullable(Type.String({ description: "Can be null for skipped numbers, like last_full_number" })),
  last_full_number: nullableText,
  since: nullable(Type.String({ description: "When the numbers entered this state (RFC 3339, UTC); null if unknown" })),
  reason: Type.String(),
  message_id: Type.String({ description: "The audit record that caused the gap, or its newest explanation" }),
  principal: principalName,
  client_id: Type.String(),
  generated_by: Type.String(),
  document_ref: Type.String({ description: "The document that the numbers were assigned to" }),
  declare_by: Type.String({
    description:
      "The deadline for reporting these numbers to the tax authority as unused, YYYY-MM-DD; empty if there is none",
  }),
  prefix: Type.String({ description: "The sequence" }),
  first_counter_text: counterTextField,
  last_counter_text: counterTextField,
});

export const LIST_GAPS = defineEndpoint({
  name: "listGaps",
  route: "GET /gaps/:prefix",
  rpc: "listGaps",
  access: "reader",
  tag: "audit",
  summary: "List the gaps in a sequence or pattern, including who caused each one, when and why",
  description:
    "With `period`, only the series that share a day with it are read. A page can be empty and still have a `next`.",
  request: {
    prefix: selectionField,
    state: optional(gapStateField, "Only include gaps in this state; defaults to all states, including reserved"),
    after: Type.Optional(cursorField),
    limit: Type.Optional(pageLimitField),
    period: optional(
      closedPeriodField,
      "Only include series that share a day with this period; defaults to all periods",
    ),
  },
  response: Type.Object({ prefix: Type.String(), gaps: Type.Array(gapSchema), next: nextPage }),
  example: { response: gapsExample },
  handler: async (request, { backend, readOptions }) => {
    const { prefix, state, period, after: cursor = "", limit = PAGE_LIMIT_DEFAULT } = request;
    // The schema's pattern accepts a thirteenth month.
    if (period !== undefined && daysOfPeriod(defaultDefinition(prefix, 0), period) === undefined)
      throw invalidField("period", "an existing year, quarter, month, week or day, such as 2026-11");
    const states = state === undefined ? GAP_STATES : [state];
    const after = parseCursor(cursor, prefix);
    const { gaps, next } = await queryExisting(
      backend,
      listGaps,
      { prefix, after, limit, states, period },
      "linearizable",
      readOptions,
    );
    const definitions = new Map<string, Definition>();
    for (const owner of new Set(gaps.map((gap) => gap.prefix))) {
      const { answer: known } = await backend.query(readDefinition, { prefix: owner }, "local");
      if (!isAbsent(known)) definitions.set(owner, known.definition);
    }
    const listed = gaps.map((gap) => gapJson(gap, definitions.get(gap.prefix)));
    return { prefix, gaps: listed, next: formatCursor(next, prefix) };
  },
});

const unconfirmedSchema = Type.Object({
  period: seriesPeriod,
  scope_key: gapSchema.properties.scope_key,
  first_counter: Type.Integer(),
  last_counter: Type.Integer(),
  count: Type.Integer(),
  first_full_number: Type.String(),
  last_full_number: Type.String(),
  generated_at: Type.String({ description: "RFC 3339, UTC" }),
  message_id: Type.String({
    description:
      "The id of the draw. Send it when you confirm or release the number, so that the request is safe to retry",
  }),
  document_ref: Type.String(),
  principal: principalName,
  client_id: Type.String(),
  generated_by: Type.String(),
  prefix: gapSchema.properties.prefix,
  document_date: Type.String({ description: "The date that decides which month's report counts them, YYYY-MM-DD" }),
  owner: Type.String({ description: "`shop` for the shop's invoices and credit notes; empty for other numbers" }),
  correlation_id: Type.String({ description: "As sent with the draw" }),
});

export const LIST_UNCONFIRMED = defineEndpoint({
  name: "listUnconfirmed",
  route: "GET /unconfirmed/:prefix",
  rpc: "listUnconfirmed",
  access: "reader",
  tag: "audit",
  summary: "List the numbers that were drawn before a given time and never confirmed, released or voided",
  description:
    "Confirming is optional, so these numbers may be in use. Imported numbers are excluded, and by default so are the shop's invoices and credit notes. A page can be empty and still have a `next`.",
  request: {
    prefix: selectionField,
    drawn_before: withPurpose(
      Type.String({ ...instantField, examples: ["2026-11-20T08:00:00Z"] }),
      "Only include numbers drawn before this time. Exclude the last few minutes, since those documents may still be in progress",
    ),
    drawn_since: optional(
      instantField,
      "Only include numbers drawn at or after this time, such as the day you started confirming numbers",
    ),
    after: Type.Optional(cursorField),
    limit: Type.Optional(pageLimitField),
    with_owned: optional(flagField, "Also list the shop's invoices and credit notes, which need no confirmation"),
    only_attempts: optional(flagField, "Only list the numbers that were drawn in a transaction, with an `attempt:` id"),
  },
  response: Type.Object({ prefix: Type.String(), numbers: Type.Array(unconfirmedSchema), next: nextPage }),
  example: { response: { prefix: "SG", numbers: [], next: null } },
  handler: async (request, { backend, readOptions }) => {
    const { prefix, drawn_since: from, after: cursor = "", limit = PAGE_LIMIT_DEFAULT } = request;
    const [since, before] = [
      from === undefined ? 0 : parseTime("drawn_since", from),
      parseTime("drawn_before", request.drawn_before),
    ];
    if (since >= before) throw invalidField("drawn_before", "later than drawn_since");
    const after = parseCursor(cursor, prefix);
    const unconfirmed = {
      since,
      before,
      withOwned: request.with_owned === true,
      onlyAttempts: request.only_attempts === true,
    };
    // The query for gaps can list slots in any state. "issued" means drawn, and not settled since.
    const query = { prefix, after, limit, states: ["issued"], unconfirmed } as const;
    const { gaps, next } = await queryExisting(backend, listGaps, query, "linearizable", readOptions);
    const numbers = gaps.map((gap) => {
      const json = gapJson({ ...gap, changes: [] }, undefined);
      const { state, since: time, reason, declare_by, epoch, first_counter_text, last_counter_text, ...entry } = json;
      const { first = "", last = "" } = gap.numbers ?? {};
      const dates = {
        generated_at: time ?? "",
        document_date: gap.date === undefined ? "" : formatCivilDate(gap.date),
      };
      const origin = { owner: gap.owner ?? "", correlation_id: gap.draw?.correlationId ?? "" };
      return { ...entry, first_full_number: first, last_full_number: last, ...dates, ...origin };
    });
    return { prefix, numbers, next: formatCursor(next, prefix) };
  },
});

/** The states of a number that no document uses. */
const GAP_STATES = ["reserved", "released", "void", "skipped"] as const satisfies readonly SlotState[];

/** A position among a sequence's gaps, as period~epoch~counter~scope key. For example: 2026~0~17~site=SG. */
const GAP_CURSOR = /^([0-9A-Z-]{0,11})~([0-9]{1,15})~(-?[0-9]{1,16})~(.*)$/;

/**
 * If the request names a pattern such as `acme:*`, the cursor starts with the current sequence's prefix and a tilde.
 */
function formatCursor(cursor: GapCursor | undefined, pattern: string): string | null {
  if (cursor === undefined) return null;
  const { prefix, position: at } = cursor;
  const position = at === undefined ? "" : [at.period, at.epoch, at.counter, at.scopeKey].join("~");
  return isPattern(pattern) ? `${prefix}~${position}` : position;
}

/**
 * Parses a cursor, and rejects one whose sequence doesn't match the pattern. Only the pattern was checked against the
 * key's restrictions, so a made-up cursor could otherwise read another sequence.
 */
function parseCursor(text: string, pattern: string): GapCursor | undefined {
  if (text === "") return undefined;
  if (!isPattern(pattern)) return { prefix: pattern, position: parsePosition(text) };
  const [, prefix = "", rest = ""] = /^([^~]*)~(.*)$/.exec(text) ?? [];
  if (!isPrefix(prefix) || !selects(pattern, prefix)) throw invalidField("after", CURSOR_EXPECTED);
  return { prefix, position: rest === "" ? undefined : parsePosition(rest) };
}

function parsePosition(text: string): GapPosition {
  const [, period = "", epoch, counter, scopeKey = ""] = GAP_CURSOR.exec(text) ?? [];
  if (epoch === undefined || !Number.isSafeInteger(Number(counter))) {
    throw invalidField("after", CURSOR_EXPECTED);
  }
  return { period, epoch: Number(epoch), counter: Number(counter), scopeKey };
}

function gapJson(
  { numbers, draw, changes, explanation, ...gap }: Gap,
  definition: Definition | undefined,
): Static<typeof gapSchema> {
  const { period, scopeKey, epoch, first, last, count, state } = gap;
  const record = changes.at(-1) ?? draw;
  // The reservation expired, so there is no release record.
  const hasExpired = state === "released" && record?.kind === "reserved";
  const time = record && record.time + (hasExpired ? (record.limitMs ?? 0) : 0);
  const since = time === undefined ? undefined : instantText(time);
  const author = explanation ?? record;
  // A skipped number has no document. Its record may be that of the command which skipped it, and the document in there
  // belongs to another number.
  const documents = (draw === undefined ? [] : [draw, ...changes])
    .map((one) => one?.documentRef ?? "")
    .filter((text) => text !== "");
  return {
    state,
    period,
    scope_key: scopeKey,
    epoch,
    first_counter: first,
    last_counter: last,
    count,
    first_full_number: numbers?.first ?? null,
    last_full_number: numbers?.last ?? null,
    since: since ?? null,
    reason: hasExpired ? RESERVATION_EXPIRED : (author?.reason ?? ""),
    message_id: author?.messageId ?? "",
    principal: author?.principal ?? "",
    client_id: author?.clientId ?? "",
    generated_by: author?.generatedBy ?? "",
    document_ref: documents.at(-1) ?? "",
    declare_by: declarationDeadline(gap, time, definition),
    prefix: gap.prefix,
    first_counter_text: shownCounter(definition, first),
    last_counter_text: shownCounter(definition, last),
  };
}

/**
 * The deadline for reporting a gap to the tax authority as unused; "" if there is none. Only released numbers and those
 * missing from an imported list are known to be unused. A void number was used, and other skipped ones may have been,
 * for example by a draw that a restore lost. `listedOn` is set only for a gap in an imported list: it is the date of
 * the next listed number.
 */
function declarationDeadline(
  { state, listedOn }: Pick<Gap, "state" | "listedOn">,
  time: number | undefined,
  definition: Definition | undefined,
): string {
  const isUnused = state === "released" || (state === "skipped" && listedOn !== undefined);
  const since = listedOn ?? time;
  return isUnused && since !== undefined && definition !== undefined ? declareUnusedBy(definition, since) : "";
}
