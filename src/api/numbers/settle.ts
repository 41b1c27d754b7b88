import { type Static, type TObject, type TProperties, Type } from "typebox";
import { invariant } from "../../lib/assert.js";
import type { Command, CommandResult, Provenance } from "../../sequence/command.js";
import type { NumberNamed } from "../../sequence/settlement/number.js";
import type { ProposeOptions } from "../backend.js";
import type { CommandPort, CustomEndpoint } from "../endpoint/custom-endpoint.js";
import type { DrawAnswers } from "../endpoint/number-formatter.js";
import { fieldsOf, messageOf, requireMessages } from "../endpoint/proto-fields.js";
import { reservedPrefix } from "../endpoint/restricted-keys.js";
import { resultOf } from "../endpoint/results.js";
import type { Rpc, RpcNamed } from "../endpoint/rpc.js";
import { authorFieldsOf, callerOf, proposeOptionsOf } from "../rest/request-context.js";
import { withoutBody } from "../rest/validator.js";
import { type Caller, provenance } from "../schema/caller.js";
import {
  counterField,
  fullNumberField,
  messageIdField,
  periodField,
  prefixField,
  reservationIdField,
} from "../schema/fields.js";
import { invalidFields, Problem, snakeCase } from "../schema/problem.js";
import { authorProperties, noExtraProperties, scopeProperties } from "../schema/requests.js";
import { nullableInteger, nullableText, problemResponses } from "../schema/responses.js";
import { type FieldCheck, fieldCheck } from "../schema/validator.js";
import { importUnused } from "./import-unused.js";
import { type NamingFields, namedNumber } from "./resolve-number.js";

type Rpcs = "confirm" | "release" | "void";
type ResultKind = "confirmed" | "released" | "voided";
type Settled = Extract<CommandResult, { readonly kind: ResultKind }>;

/** A command that changes what became of numbers that were drawn: one by its own name, or those of a reservation. */
interface SettlingCommand<Name extends Rpcs, Fields extends TProperties> {
  readonly rpc: Name;
  /** What the numbers are afterwards. */
  readonly state: "confirmed" | "released" | "void";
  readonly result: ResultKind;
  readonly summary: string;
  /** Its own fields, beside those that name the numbers and who asks. */
  readonly fields: Fields;
  /** Those of them that may be absent where a reservation is meant; undefined: it knows none. */
  readonly ofReservation: TProperties | undefined;
  readonly example: Static<TObject<Fields>>;
  command(
    fields: Partial<Static<TObject<Fields>>>,
    numbers: NumberNamed & { readonly reservation: string; readonly provenance: Provenance },
  ): Command;
}

const numberProperties = { counter: Type.Optional(counterField), full_number: Type.Optional(fullNumberField) };
const placeProperties = {
  period: Type.Optional(periodField),
  ...scopeProperties,
  message_id: Type.Optional(messageIdField),
};
const reservationParams = Type.Object({ id: reservationIdField }, noExtraProperties);

const answerProperties = {
  state: Type.String({ description: "confirmed, released or void" }),
  prefix: Type.String(),
  period: Type.String(),
  count: Type.Integer(),
  counter: nullableInteger,
  full_number: nullableText,
  full_numbers: Type.Array(Type.String()),
  replayed: Type.Boolean({ description: "It had been done before, and nothing changed" }),
  note: Type.Optional(
    Type.String({ description: "Why released numbers are not reused, although gap_policy is reuse" }),
  ),
};
type SettledAnswer = Static<TObject<typeof answerProperties>>;

interface SettlingContext {
  readonly port: CommandPort;
  readonly caller: Caller;
  readonly options: ProposeOptions | undefined;
}

/** Both edges of such a command. */
export function settlingCommand<Name extends Rpcs, Fields extends TProperties>(
  settling: SettlingCommand<Name, Fields>,
): CustomEndpoint<Name> {
  const { rpc, fields, ofReservation } = settling;
  const ofNumber = { ...numberProperties, ...placeProperties, ...fields, ...authorProperties };
  const inReservation = { ...numberProperties, ...ofReservation, ...authorProperties };
  const requestNames = ["prefix", ...(ofReservation === undefined ? [] : ["reservation_id"]), ...Object.keys(ofNumber)];
  requireMessages(rpc, { request: requestNames, response: Object.keys(answerProperties) });
  const numberBody = Type.Object({ prefix: prefixField, ...ofNumber }, noExtraProperties);
  const checkNumber = fieldCheck(numberBody);
  const checkReservation = fieldCheck(
    Type.Object({ reservation_id: reservationIdField, ...inReservation }, noExtraProperties),
  );

  /** @param given has been checked */
  const handler = async (given: NamingFields, asked: SettlingContext): Promise<SettledAnswer> => {
    const { port, caller, options } = asked;
    const author = provenance(authorFieldsOf(given), caller);
    const find = () => namedNumber(given, port.backend, settling.state === "released" ? author : undefined);
    const named = await find().catch(async (error: unknown) => {
      const mayBeGap = settling.state !== "confirmed" && error instanceof Problem && error.code === "NOT_FOUND";
      if (mayBeGap && (await importUnused(given, port.backend, author, options))) return find();
      throw error;
    });
    const command = settling.command(given as Partial<Static<TObject<Fields>>>, { ...named, provenance: author });
    const result = resultOf(await port.backend.propose(command, options), settling.result, wireName);
    return settledAnswer(settling.state, result, named.fullNumber, port.answers);
  };
  const run = async (request: object, asked: SettlingContext): Promise<unknown> => {
    const given: NamingFields = fieldsOf(request, requestNames);
    const check: FieldCheck = given.reservation_id === undefined ? checkNumber : checkReservation;
    const errors = check(given);
    if (errors.length > 0) throw invalidFields(errors);
    return messageOf(await handler(given, asked));
  };
  return {
    routes: (app, port) => {
      const config = { access: "drawer" } as const;
      const ofReserved = { ...config, sequencesIn: sequenceOfReservation };
      const response = { 200: Type.Object(answerProperties, { examples: [exampleOf(settling.state)] }) };
      const shared = { tags: ["numbers"], response: { ...response, ...problemResponses } };
      const askedBy = (request: Parameters<typeof callerOf>[0]): SettlingContext => {
        return { port, caller: callerOf(request), options: proposeOptionsOf(request) };
      };
      const body = { ...numberBody, examples: [{ prefix: "INV", full_number: "INV2026-0003", ...settling.example }] };
      const schema = { ...shared, operationId: rpc, summary: settling.summary, body };
      app.post(`/${rpc}`, { config, schema }, (request) => handler(Object(request.body), askedBy(request)));
      if (ofReservation === undefined) return;
      const schemaOfReservation = {
        ...shared,
        operationId: `${rpc}Reservation`,
        summary: `${settling.summary}: those of a reservation, or one of them`,
        params: reservationParams,
        body: Type.Object(inReservation, { ...noExtraProperties, examples: [settling.example] }),
      };
      const options = { config: ofReserved, schema: schemaOfReservation, preValidation: withoutBody };
      app.post(`/reservations/:id/${rpc}`, options, (request) => {
        const { id } = request.params as Static<typeof reservationParams>;
        return handler({ ...Object(request.body), reservation_id: id }, askedBy(request));
      });
    },
    rpcs: (port) => {
      const one: Rpc<object, unknown> = {
        access: "drawer",
        run: (request, { caller, proposeOptions: options }) => run(request, { port, caller, options }),
      };
      // Its messages have these fields: that was looked at above.
      return { [rpc]: one } as unknown as { readonly [One in Name]: RpcNamed<One> };
    },
  };
}

function sequenceOfReservation({ params }: { readonly params: unknown }): readonly unknown[] {
  return [reservedPrefix(Object(params).id)];
}

function settledAnswer(
  state: SettledAnswer["state"],
  { prefix, period, ranges, written, repeated, isClosed }: Settled,
  fullNumber: string,
  answers: DrawAnswers,
): SettledAnswer {
  const numbers =
    written === undefined
      ? ranges.map(({ first }) => ({ counter: first, fullNumber }))
      : answers.written({ ...written, ranges });
  invariant(written !== undefined || ranges.length <= 1, "one number is named by itself");
  return {
    state,
    prefix,
    period,
    count: numbers.length,
    counter: numbers[0]?.counter ?? null,
    full_number: numbers[0]?.fullNumber ?? null,
    full_numbers: numbers.map((number) => number.fullNumber),
    replayed: repeated,
    ...(isClosed ? { note: "numbers of a closed period stay gaps and are not reused" } : {}),
  };
}

function wireName(field: string): string {
  return field === "reservation" ? "reservation_id" : snakeCase(field);
}

function exampleOf(state: SettledAnswer["state"]): SettledAnswer {
  const number = { counter: 3, full_number: "INV2026-0003", full_numbers: ["INV2026-0003"] };
  return { state, prefix: "INV", period: "2026", count: 1, ...number, replayed: false };
}
