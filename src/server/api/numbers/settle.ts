import { type Static, type TProperties, Type } from "typebox";
import { invariant } from "../../../lib/assert.js";
import { propertiesOf } from "../../../lib/properties.js";
import { formatCivilDate } from "../../../sequence/definition/civil-date.js";
import { declaresUnused, scopeKeyOf } from "../../../sequence/public/definitions.js";
import { placeReader } from "../../../sequence/public/formats.js";
import { snakeCase } from "../../../sequence/public/names.js";
import { isAbsent, listGaps, readDefinition } from "../../../sequence/public/queries.js";
import type { CommandResult, Provenance } from "../../../sequence/public/requests.js";
import type { EndpointContext } from "../endpoint/context.js";
import { defineEndpoint, defineRpc } from "../endpoint/endpoint.js";
import { toMessage } from "../endpoint/messages.js";
import type { NumberFormatter } from "../endpoint/number-formatter.js";
import { reservedPrefix } from "../endpoint/restricted-keys.js";
import { expectResult, queryExisting } from "../endpoint/results.js";
import type { RpcResponse } from "../endpoint/rpc.js";
import { toImportCommands } from "../import/parse-numbers.js";
import { requestProvenance, requestScope } from "../schema/caller.js";
import {
  counterField,
  fullNumberField,
  messageIdField,
  periodField,
  prefixField,
  reasonField,
  reservationIdField,
  textField,
} from "../schema/fields.js";
import { Problem } from "../schema/problem.js";
import { optional } from "../schema/purpose.js";
import { authorProperties } from "../schema/requests.js";
import { nullable, seriesPeriod } from "../schema/responses.js";
import { fieldsValidator } from "../schema/validator.js";
import { type NumberFields, type NumberReader, otherCounter, resolveNumber } from "./resolve-number.js";

/**
 * Imports a number that is missing from an imported list, so that it can then be released or voided like a drawn one.
 * This is only for profiles that require unused numbers to be declared to the tax authority (Brazil). If the request
 * fails after the import, a retry finds the number and completes.
 * @returns false if the number is not such a gap
 */
async function importUnused(
  request: NumberFields,
  { backend, readOptions, writeOptions }: EndpointContext,
  provenance: Provenance,
): Promise<boolean> {
  const { prefix = "", reason = "", period = "", message_id: messageId = "" } = request;
  // Such a gap was never drawn, and sequences with this profile have no periods. So a request with a message id or a
  // period isn't about one.
  if (period !== "" || messageId !== "") return false;
  const { answer: known } = await backend.query(readDefinition, { prefix }, "local");
  if (isAbsent(known) || !declaresUnused(known.definition)) return false;
  const { definition } = known;
  const read = placeReader(definition)(request.full_number ?? "");
  const counter = read?.counter ?? request.counter;
  if (counter === undefined) return false;
  if (counter !== (request.counter ?? counter)) throw otherCounter(counter, request.full_number ?? "");
  const scopeKey = read?.place.scopeKey ?? scopeKeyOf(definition.scope, requestScope(request));
  const gapAt = async (epoch: number) => {
    const after = { prefix, position: { period, scopeKey, epoch, counter: counter - 1 } };
    const query = { prefix, after, limit: 1, states: ["skipped"] } as const;
    return (await queryExisting(backend, listGaps, query, "linearizable", readOptions)).gaps[0];
  };
  // Only the current epoch accepts imports. A cursor past the last epoch returns the current epoch's first gap.
  // So the first lookup only finds out which epoch is current, and the second finds the gap at the counter.
  const first = await gapAt(Number.MAX_SAFE_INTEGER);
  const gap = first && (await gapAt(first.epoch));
  if (gap?.first !== counter || gap.scopeKey !== scopeKey) return false;
  // Only a gap that an imported list left has `listedOn`: the date of the next listed number.
  if (gap.listedOn === undefined || gap.numbers === undefined) return false;
  const listed = {
    full_number: request.full_number ?? gap.numbers.first,
    document_date: formatCivilDate(gap.listedOn),
  };
  const field = () => (read === undefined ? "counter" : "full_number");
  for (const number of toImportCommands(definition, [listed], field)) {
    expectResult(
      await backend.propose({ kind: "takeOver", prefix, reason, provenance, ...number }, writeOptions),
      "takenOver",
      field,
    );
  }
  return true;
}

/** Confirm, release and void: each settles one drawn number, and the first two also a reservation. */

export const ACTIONS = {
  confirm: { result: "confirmed", state: "confirmed" },
  release: { result: "released", state: "released" },
  void: { result: "voided", state: "void" },
} as const;
export type Action = keyof typeof ACTIONS;
type Settled = Extract<CommandResult, { readonly kind: (typeof ACTIONS)[Action]["result"] }>;

type Resolved = Awaited<ReturnType<typeof resolveNumber>>;

const reservationFields = {
  counter: optional(counterField, "The counter of one reserved number, as an alternative to full_number"),
  full_number: optional(
    fullNumberField,
    "One reserved number. Without it or counter, the call applies to all numbers that are still reserved",
  ),
  ...authorProperties,
};

function scopeField(name: string) {
  return optional(
    textField,
    `The ${name} that the number was drawn for; a different one is rejected. ` +
      `With counter, it selects the series if each ${name} has its own`,
  );
}

const numberFields = {
  prefix: prefixField,
  counter: optional(counterField, "The number's counter value, as an alternative to full_number"),
  full_number: optional(fullNumberField, "The formatted number, exactly as it was issued. Send this or counter"),
  period: optional(
    periodField,
    "With counter: its period; defaults to the period of message_id's draw, or else the current one",
  ),
  site: scopeField("site"),
  partition: scopeField("partition"),
  document_type: scopeField("document type"),
  message_id: optional(
    messageIdField,
    "The id of the draw that issued the number. The request fails if the number has since been drawn again",
  ),
  ...authorProperties,
};
const documentRef = {
  document_ref: optional(
    textField,
    "The document that gets the reserved numbers. Required if the sequence has document_required",
  ),
};
const optionalReason = { reason: Type.Optional(reasonField) };

export const settledResponse = Type.Object({
  state: Type.String({ description: "confirmed, released or void" }),
  prefix: Type.String(),
  period: seriesPeriod,
  count: Type.Integer(),
  counter: nullable(Type.Integer({ description: "The first number's counter; null if count is 0" })),
  full_number: nullable(
    Type.String({
      description: "The first number; null if count is 0, as when a late-binding reservation is released",
    }),
  ),
  full_numbers: Type.Array(Type.String()),
  replayed: Type.Boolean({ description: "True if an earlier request had already made this change" }),
  note: Type.Optional(
    Type.String({ description: "Only for a release: why the numbers won't be reused even though gap_policy is reuse" }),
  ),
});

const shared = { access: "drawer", tag: "numbers", response: settledResponse } as const;
const config = {
  sequencesIn: ({ params }: { readonly params: unknown }) => [reservedPrefix(propertiesOf(params)["id"])],
};
const invoice = { prefix: "INV", full_number: "INV2026-0003" };
export const settledExample = {
  ...invoice,
  period: "2026",
  count: 1,
  counter: 3,
  full_numbers: ["INV2026-0003"],
  replayed: false,
};
const cancelled = { reason: "the order was cancelled" };

export const SETTLE_ENDPOINTS = [
  defineEndpoint({
    ...shared,
    name: "confirm",
    route: "POST /confirm",
    summary: "Confirm that a number is permanently in use",
    request: {
      ...numberFields,
      document_ref: optional(
        textField,
        "Must be omitted or empty. Send the document when you draw the number or confirm its reservation",
      ),
    },
    example: { request: invoice, response: { state: "confirmed", ...settledExample } },
    handler: (request, context) => settle("confirm", request, context),
  }),
  defineEndpoint({
    ...shared,
    name: "confirmReservation",
    route: "POST /reservations/:id/confirm",
    config,
    summary: "Confirm one or all of the numbers in a reservation",
    request: { id: reservationIdField, ...reservationFields, ...documentRef },
    example: { response: { state: "confirmed", ...settledExample } },
    handler: ({ id, ...request }, context) => settle("confirm", { ...request, reservation_id: id }, context),
  }),
  defineEndpoint({
    ...shared,
    name: "release",
    route: "POST /release",
    summary:
      "Release an unused number; depending on gap_policy, it is either reused or left as a gap with a recorded reason",
    request: { ...numberFields, reason: reasonField },
    example: { request: { ...invoice, ...cancelled }, response: { state: "released", ...settledExample } },
    handler: (request, context) => settle("release", request, context),
  }),
  defineEndpoint({
    ...shared,
    name: "releaseReservation",
    route: "POST /reservations/:id/release",
    config,
    summary: "Release one or all of the numbers in a reservation",
    request: { id: reservationIdField, ...reservationFields, ...optionalReason },
    example: { request: cancelled, response: { state: "released", ...settledExample } },
    handler: ({ id, ...request }, context) => settle("release", { ...request, reservation_id: id }, context),
  }),
  defineEndpoint({
    ...shared,
    name: "void",
    route: "POST /void",
    rpc: "void",
    summary: "Void a number, which leaves a permanent gap",
    request: { ...numberFields, reason: reasonField },
    example: {
      request: { ...invoice, reason: "the form was misprinted" },
      response: { state: "void", ...settledExample },
    },
    handler: (request, context) => settle("void", request, context),
  }),
  twoRouteRpc("confirm", documentRef, documentRef),
  twoRouteRpc("release", { reason: reasonField }, optionalReason),
];

/** One RPC stands for both routes. `reservation_id` decides which route's schema applies. */
function twoRouteRpc<Rpc extends "confirm" | "release">(rpc: Rpc, forNumber: TProperties, forReservation: TProperties) {
  const validateNumber = fieldsValidator({ ...numberFields, ...forNumber });
  const validateReservation = fieldsValidator({
    reservation_id: reservationIdField,
    ...reservationFields,
    ...forReservation,
  });
  const either = { prefix: Type.Optional(prefixField), reservation_id: Type.Optional(reservationIdField) };
  return defineRpc({
    rpc,
    access: "drawer",
    request: { ...numberFields, ...forReservation, ...either },
    handler: async (request, context) => {
      (request.reservation_id === undefined ? validateNumber : validateReservation)(request);
      return toMessage(await settle(rpc, request, context)) as RpcResponse<Rpc>;
    },
  });
}

async function settle(
  action: Action,
  request: NumberFields & { readonly document_ref?: string },
  context: EndpointContext,
): Promise<Static<typeof settledResponse>> {
  const { backend, caller } = context;
  const { find, findUnused } = numberFinder(action, backend, requestProvenance(request, caller), context);
  const found = await find(request).catch((error: unknown) => findUnused(request, error));
  return settleResolved(action, found, request, context);
}

/** The lookups that precede a command, for a single call and for each number of a list. */
export function numberFinder(action: Action, reader: NumberReader, author: Provenance, context: EndpointContext) {
  const find = (request: NumberFields) => resolveNumber(request, reader, action === "release" ? author : undefined);
  /** Follows a `find` that failed with `error`, and rethrows that unless `importUnused` can provide the number. */
  const findUnused = async (request: NumberFields, error: unknown) => {
    const mayBeGap = action !== "confirm" && error instanceof Problem && error.code === "NOT_FOUND";
    if (mayBeGap && (await importUnused(request, context, author))) return find(request);
    throw error;
  };
  return { find, findUnused };
}

/** Proposes the command for a number or reservation that `resolveNumber` has found. */
export async function settleResolved(
  action: Action,
  target: Resolved,
  { reason = "", document_ref: documentRef = "" }: { readonly reason?: string; readonly document_ref?: string },
  { formatter, propose }: EndpointContext,
): Promise<Static<typeof settledResponse>> {
  const command = commandFor(action, target, reason, documentRef);
  const { result, state } = ACTIONS[action];
  return describe(state, await propose(command, result, fieldName), target.fullNumber, formatter);
}

function commandFor(action: Action, target: Resolved, reason: string, documentRef: string) {
  if (action === "confirm") return { kind: action, documentRef, ...target };
  if (action === "release") return { kind: action, reason, ...target };
  const { reservation: _, ...number } = target;
  return { kind: action, reason, ...number };
}

function fieldName(field: string): string {
  return field === "reservation" ? "reservation_id" : snakeCase(field);
}

/**
 * Builds the response for settled numbers. `written` holds the format of a reservation's numbers. For a single number
 * it is undefined, and `fullNumber` has the text.
 */
function describe(
  state: string,
  { prefix, period, ranges, written, repeated, isClosed }: Settled,
  fullNumber: string,
  formatter: NumberFormatter,
) {
  const numbers =
    written === undefined
      ? ranges.map(({ first }) => ({ counter: first, fullNumber }))
      : formatter.written({ ...written, ranges });
  invariant(
    written !== undefined || ranges.length <= 1,
    "a result that has no number format must contain at most one number",
  );
  return {
    state,
    prefix,
    period,
    count: numbers.length,
    counter: numbers[0]?.counter ?? null,
    full_number: numbers[0]?.fullNumber ?? null,
    full_numbers: numbers.map((one) => one.fullNumber),
    replayed: repeated,
    ...(isClosed ? { note: "numbers in a closed period stay gaps and are not reused" } : {}),
  };
}
