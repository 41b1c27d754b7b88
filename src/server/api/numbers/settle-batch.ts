import { type Static, Type } from "typebox";
import { propertiesOf } from "../../../lib/properties.js";
import { readDefinition } from "../../../sequence/public/queries.js";
import type { EndpointContext } from "../endpoint/context.js";
import { defineEndpoint } from "../endpoint/endpoint.js";
import { type AuthoredRequest, requestProvenance } from "../schema/caller.js";
import { fullNumberField, messageIdField, prefixField, reasonField } from "../schema/fields.js";
import { Problem } from "../schema/problem.js";
import { optional, withPurpose } from "../schema/purpose.js";
import { authorProperties, noExtraProperties } from "../schema/requests.js";
import { asOutcome, ITEMS_MAX, listField, listRoute, type Outcome, runList } from "./list-call.js";
import type { NumberFields, NumberReader } from "./resolve-number.js";
import { ACTIONS, type Action, numberFinder, settledExample, settledResponse, settleResolved } from "./settle.js";

/** This many numbers are settled together. Looking them up holds the node's thread for a few milliseconds. */
const NUMBERS_PER_SLICE = 100;

type Settled = Static<typeof settledResponse>;

// There is no `counter`, because a call that is repeated in the next period would name other numbers with it.
const issuedNumber = Type.Object(
  {
    prefix: withPurpose(prefixField, "The number's sequence"),
    full_number: withPurpose(fullNumberField, "The number, as its draw returned it"),
    message_id: optional(messageIdField, "The draw that the number must still belong to"),
  },
  noExtraProperties,
);

const shared = {
  ...listRoute,
  config: { sequencesIn: ({ body }: { readonly body: unknown }) => prefixesIn(propertiesOf(body)["numbers"]) },
  response: Type.Object({
    results: Type.Array(settledResponse, { description: "Each number's result, in the order of the request" }),
  }),
};
const numbers = [{ prefix: settledExample.prefix, full_number: settledExample.full_number }];
const reason = "the billing run used the wrong prices";

export const SETTLE_BATCH_ENDPOINTS = [
  defineEndpoint({
    ...shared,
    name: "confirmBatch",
    rpc: "confirmBatch",
    route: "POST /confirm/batch",
    summary: `Confirm up to ${ITEMS_MAX} numbers`,
    description: describe("confirm", "It is safe to repeat."),
    request: { numbers: numbersField("confirm"), ...authorProperties },
    example: { request: { numbers }, response: { results: [{ state: "confirmed", ...settledExample }] } },
    handler: (request, context) => settleList("confirm", request, context),
  }),
  defineEndpoint({
    ...shared,
    name: "releaseBatch",
    rpc: "releaseBatch",
    route: "POST /release/batch",
    summary: `Release up to ${ITEMS_MAX} unused numbers`,
    description: describe("release", "It is safe to repeat if every number has its message_id."),
    request: { numbers: numbersField("release"), reason: reasonField, ...authorProperties },
    example: { request: { numbers, reason }, response: { results: [{ state: "released", ...settledExample }] } },
    handler: (request, context) => settleList("release", request, context),
  }),
  defineEndpoint({
    ...shared,
    name: "voidBatch",
    rpc: "voidBatch",
    route: "POST /void/batch",
    summary: `Void up to ${ITEMS_MAX} numbers`,
    description: describe("void", "It is safe to repeat if every number has its message_id."),
    request: { numbers: numbersField("void"), reason: reasonField, ...authorProperties },
    example: { request: { numbers, reason }, response: { results: [{ state: "void", ...settledExample }] } },
    handler: (request, context) => settleList("void", request, context),
  }),
];

function describe(action: Action, repeating: string): string {
  const done = ACTIONS[action].result;
  return (
    `Succeeds only if every number is ${done}. If some are rejected, the others are still ${done}: the call then ` +
    `fails with the first rejection's code, and \`errors\` lists every rejected number. ${repeating}`
  );
}

function numbersField(action: Action) {
  return listField("numbers", issuedNumber, `The numbers to ${action}, which may belong to different sequences`);
}

function prefixesIn(numbers: unknown): readonly unknown[] {
  return Array.isArray(numbers) ? [...new Set(numbers.map((one) => propertiesOf(one)["prefix"]))] : [];
}

interface ListRequest extends AuthoredRequest {
  readonly numbers: readonly NumberFields[];
  readonly reason?: string;
}

async function settleList(action: Action, request: ListRequest, context: EndpointContext) {
  const { numbers } = request;
  const { backend, writeOptions } = context;
  // After one linearizable read, this node's own state has every number that was drawn before the call.
  await backend.query(readDefinition, { prefix: numbers[0]?.prefix ?? "" }, "linearizable", writeOptions);
  const runSlice = (start: number) =>
    settleSlice(action, { ...request, numbers: numbers.slice(start, start + NUMBERS_PER_SLICE) }, context);
  const list = { field: "numbers", length: numbers.length, done: ACTIONS[action].result, runSlice } as const;
  return { results: await runList(list, context) };
}

/** Proposes only when all lookups have ended, so that the audit records are in the order of the list. */
async function settleSlice(
  action: Action,
  request: ListRequest,
  context: EndpointContext,
): Promise<Outcome<Settled>[]> {
  const { backend, caller } = context;
  const { reason } = request;
  const numbers = reason === undefined ? request.numbers : request.numbers.map((number) => ({ ...number, reason }));
  const local: NumberReader = {
    query: (query, fields) => backend.query(query, fields, "local"),
    cluster: () => backend.cluster(),
  };
  const { find, findUnused } = numberFinder(action, local, requestProvenance(request, caller), context);
  const found = await Promise.all(numbers.map((number) => find(number).catch(asOutcome)));
  // One at a time, because importing an unused number changes the gap that the next one is in.
  for (const [index, number] of numbers.entries()) {
    const outcome = found[index];
    if (!(outcome instanceof Problem)) continue;
    const retried = await findUnused(number, outcome).catch(asOutcome);
    found[index] = retried;
    if (retried instanceof Problem && retried.status >= 500) return [retried];
  }
  return Promise.all(
    found.map((one) => (one instanceof Problem ? one : settleResolved(action, one, request, context).catch(asOutcome))),
  );
}
