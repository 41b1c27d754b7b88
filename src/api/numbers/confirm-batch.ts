import { type Static, Type } from "typebox";
import { OperatingFailure } from "../../lib/errors.js";
import { propertiesOf } from "../../lib/properties.js";
import type { EndpointContext } from "../endpoint/context.js";
import { defineEndpoint } from "../endpoint/endpoint.js";
import { fullNumberField, messageIdField, prefixField } from "../schema/fields.js";
import { Problem, toProblem } from "../schema/problem.js";
import { optional, withPurpose } from "../schema/purpose.js";
import { authorProperties } from "../schema/requests.js";
import { type NumberFields, type NumberReader, resolveNumber } from "./resolve-number.js";
import { settledExample, settledResponse, settleResolved } from "./settle.js";

const NUMBERS_MAX = 1000;
/** This many numbers are confirmed together. Looking them up holds the node's thread for a few milliseconds. */
const NUMBERS_PER_SLICE = 100;
/** How many rejections an error's message quotes. Its `errors` list them all. */
const QUOTED_MAX = 5;

type Confirmed = Static<typeof settledResponse>;
type Outcome = Confirmed | Problem;

// There is no `counter`, because a call that is repeated in the next period would name other numbers with it.
const issuedNumber = Type.Object(
  {
    prefix: withPurpose(prefixField, "The number's sequence"),
    full_number: withPurpose(fullNumberField, "The number, as its draw returned it"),
    message_id: optional(messageIdField, "The draw that the number must still belong to"),
  },
  { additionalProperties: false },
);

/** Each number is an ordinary confirm command, so the log and the audit trail know nothing of batches. */
export const CONFIRM_BATCH = defineEndpoint({
  name: "confirmBatch",
  rpc: "confirmBatch",
  route: "POST /confirm/batch",
  access: "drawer",
  tag: "numbers",
  summary: "Confirm up to 1000 numbers",
  description:
    "Succeeds only if every number is confirmed. If some are rejected, the others are still confirmed: the call then " +
    "fails with the first rejection's code, and `errors` lists every rejected number. It is safe to repeat.",
  bodyBytesMax: 1_048_576,
  config: { sequencesIn: ({ body }) => prefixesIn(propertiesOf(body)["numbers"]) },
  request: {
    numbers: withPurpose(
      Type.Array(issuedNumber, {
        minItems: 1,
        maxItems: NUMBERS_MAX,
        description: `1 to ${NUMBERS_MAX} numbers`,
      }),
      "The numbers to confirm, which may belong to different sequences",
    ),
    ...authorProperties,
  },
  response: Type.Object({
    results: Type.Array(settledResponse, { description: "Each number's result, in the order of the request" }),
  }),
  example: {
    request: { numbers: [{ prefix: settledExample.prefix, full_number: settledExample.full_number }] },
    response: { results: [{ state: "confirmed", ...settledExample }] },
  },
  handler: async ({ numbers }, context) => {
    const { backend, writeOptions } = context;
    // After one linearizable read, this node's own state has every number that was drawn before the call.
    await backend.query({ kind: "definition", prefix: numbers[0]?.prefix ?? "" }, "linearizable", writeOptions);
    const outcomes: Outcome[] = [];
    while (outcomes.length < numbers.length) {
      await context.shared(SliceTurns).next();
      const slice = numbers.slice(outcomes.length, outcomes.length + NUMBERS_PER_SLICE);
      outcomes.push(...(await confirmSlice(slice, context)));
      // A failure of the cluster ends the call. `trackCommits` reports it as unknown if part of the list is confirmed.
      const failure = outcomes.find((outcome) => outcome instanceof Problem && outcome.status >= 500);
      if (failure !== undefined) throw failure;
    }
    return { results: requireConfirmed(outcomes) };
  },
});

/** Captured early, because the tests of a program that embeds Folio may install fake timers. */
const { setImmediate: afterInput } = globalThis;

/** Starts one slice per turn of the event loop, so that any number of concurrent calls can't hold up the node. */
class SliceTurns {
  #newest = Promise.resolve();

  next(): Promise<void> {
    this.#newest = this.#newest.then(() => new Promise((resolve) => afterInput(resolve)));
    return this.#newest;
  }
}

function prefixesIn(numbers: unknown): readonly unknown[] {
  return Array.isArray(numbers) ? [...new Set(numbers.map((one) => propertiesOf(one)["prefix"]))] : [];
}

/** Proposes only when all lookups have ended, so that the audit records are in the order of the list. */
async function confirmSlice(numbers: readonly NumberFields[], context: EndpointContext): Promise<Outcome[]> {
  const { backend } = context;
  const local: NumberReader = { query: (query) => backend.query(query, "local"), cluster: () => backend.cluster() };
  const found = await Promise.all(numbers.map((number) => resolveNumber(number, local, undefined).catch(asOutcome)));
  return Promise.all(
    found.map((one) => (one instanceof Problem ? one : settleResolved("confirm", one, {}, context).catch(asOutcome))),
  );
}

function asOutcome(error: unknown): Problem {
  if (error instanceof Problem || error instanceof OperatingFailure) return toProblem(error);
  throw error;
}

function isConfirmed(outcome: Outcome): outcome is Confirmed {
  return !(outcome instanceof Problem);
}

function requireConfirmed(outcomes: readonly Outcome[]): Confirmed[] {
  const confirmed = outcomes.filter(isConfirmed);
  const first = outcomes.find((outcome) => outcome instanceof Problem);
  if (first === undefined) return confirmed;
  const errors = outcomes.flatMap((outcome, index) => {
    if (isConfirmed(outcome)) return [];
    const field = `numbers/${index}`;
    return { field, expected: outcome.errors[0]?.expected ?? outcome.message, message: `${field}: ${outcome.message}` };
  });
  const quoted = errors.slice(0, QUOTED_MAX).map(({ message }) => message);
  if (errors.length > QUOTED_MAX) quoted.push(`and ${errors.length - QUOTED_MAX} more`);
  const message = `confirmed ${confirmed.length} of ${outcomes.length} numbers, and rejected ${quoted.join("; ")}`;
  throw new Problem(first.code, message, { errors, kind: first.kind, principal: first.principal });
}
