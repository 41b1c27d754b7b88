import type { FastifyReply, FastifyRequest } from "fastify";
import { type Static, type TObject, Type } from "typebox";
import type {
  GetNextBatchRequest,
  GetNextBatchResponse,
  GetNextRequest,
  GetNextResponse,
} from "../../generated/sequentialid/sequential_id.js";
import type { Draw } from "../../sequence/command.js";
import type { Drawn } from "../../sequence/result.js";
import type { CustomEndpoint, DrawPort } from "../endpoint/custom-endpoint.js";
import {
  createdField,
  drawnEnds,
  hasCreated,
  type NumberFormatter,
  remainingField,
  remainingInt64,
} from "../endpoint/number-formatter.js";
import { resultOf } from "../endpoint/results.js";
import { callerOf, idempotencyKeyOf, KEY_HEADER, proposeOptionsOf } from "../rest/request-context.js";
import type { RestApp } from "../rest/types.js";
import { isDay } from "../schema/calendar-day.js";
import { type AuthorFields, type Caller, provenance, type ScopeFields, scopeValues } from "../schema/caller.js";
import { batchExample, batchFieldsExample, drawExample } from "../schema/examples.js";
import { restName } from "../schema/field-names.js";
import { DAY_EXPECTED, FULL_NUMBERS_MAX, prefixField } from "../schema/fields.js";
import { countRule, documentDateRule, idempotencyKeyRule, prefixRule, textRule } from "../schema/grpc-validators.js";
import { prefixAgain, prefixOf, prefixParams } from "../schema/path-prefix.js";
import { invalidField, snakeCase } from "../schema/problem.js";
import { idempotencyHeaders, noExtraProperties } from "../schema/requests.js";
import { problemResponses } from "../schema/responses.js";
import { answerOfBatch, batchAnswer, batchProperties, drawnAnswer, drawProperties } from "./draw-schemas.js";

/** One number, or a batch of them. */
export const DRAW = {
  routes: (app: RestApp, port: DrawPort): void => {
    nextRoutes(app, port);
    batchRoutes(app, port);
  },
  rpcs: ({ backend, formatter }: DrawPort) => ({
    getNext: {
      access: "drawer",
      run: (request, { caller, proposeOptions }) =>
        backend
          .propose(drawCommand(checkedFields(request), caller), proposeOptions)
          .then((result) => nextResponseOf(resultOf(result, "drawn", snakeCase), formatter, backend.isLeader)),
    },
    getNextBatch: {
      access: "drawer",
      run: async (request, { caller, proposeOptions }) => {
        const result = await backend.propose(batchCommand(checkedBatchFields(request), caller), proposeOptions);
        return batchResponseOf(resultOf(result, "drawn", snakeCase), formatter, backend.isLeader);
      },
    },
  }),
} satisfies CustomEndpoint<"getNext" | "getNextBatch">;

export interface DrawFields extends AuthorFields, ScopeFields {
  readonly prefix: string;
  readonly documentDate?: string | undefined;
  readonly documentRef?: string | undefined;
  readonly idempotencyKey?: string | undefined;
}

export interface BatchFields extends DrawFields {
  /** 1 to COUNT_MAX. */
  readonly count: number;
  readonly contiguous: boolean;
}

export function drawCommand(fields: DrawFields, caller: Caller): Draw {
  return draw(fields, caller, { count: 1, batch: false, contiguous: false });
}

export function batchCommand(fields: BatchFields, caller: Caller): Draw {
  return draw(fields, caller, { count: fields.count, batch: true, contiguous: fields.contiguous });
}

/** @throws Problem VALIDATION_ERROR on document_date */
function draw(fields: DrawFields, caller: Caller, size: Pick<Draw, "count" | "batch" | "contiguous">): Draw {
  const documentDate = fields.documentDate ?? "";
  // The pattern of the field admits 30 February; the calendar does not.
  if (documentDate !== "" && !isDay(documentDate)) throw invalidField("document_date", DAY_EXPECTED);
  const { idempotencyKey = "" } = fields;
  const { earlierPrincipals } = caller;
  return {
    kind: "draw",
    provenance: provenance(fields, caller),
    prefix: fields.prefix,
    count: size.count,
    batch: size.batch,
    contiguous: size.contiguous,
    scope: scopeValues(fields),
    documentDate,
    documentRef: fields.documentRef ?? "",
    idempotencyKey,
    ...(idempotencyKey === "" || earlierPrincipals === undefined ? {} : { earlierPrincipals }),
  };
}

type DrawBody = Static<TObject<typeof drawProperties>>;

/** @throws Problem VALIDATION_ERROR if the Idempotency-Key was sent twice */
function drawFieldsOf(prefix: string, body: DrawBody, request: FastifyRequest): DrawFields {
  return {
    prefix,
    clientId: body.client_id,
    generatedBy: body.generated_by,
    correlationId: body.correlation_id,
    site: body.site,
    partition: body.partition,
    documentType: body.document_type,
    documentDate: body.document_date,
    documentRef: body.document_ref,
    idempotencyKey: idempotencyKeyOf(request),
  };
}

/** The request's name for a field of the command. */
function drawFieldName(field: string): string {
  return field === "idempotencyKey" ? KEY_HEADER : restName(field);
}

/** Draws must never be cached, and a replay gets its header. */
function markDraw(drawn: Drawn, reply: FastifyReply): void {
  reply.header("cache-control", "no-store");
  if (drawn.replayed) reply.header("idempotency-replayed", "true");
}

/** POST /next and GET /next/:prefix: one number. */
function nextRoutes(app: RestApp, port: DrawPort): void {
  const config = { access: "drawer" } as const;
  const shared = {
    tags: ["numbers"],
    headers: idempotencyHeaders,
    response: { 200: drawnAnswer, ...problemResponses },
  };

  const body = Type.Object(
    { prefix: prefixField, ...drawProperties },
    { ...noExtraProperties, examples: [drawExample] },
  );
  app.post(
    "/next",
    { config, schema: { ...shared, operationId: "drawNumber", summary: "Draw the next number", body } },
    (request, reply) => drawOne(port, drawFieldsOf(request.body.prefix, request.body, request), request, reply),
  );

  const querystring = Type.Object({ ...prefixAgain, ...drawProperties }, noExtraProperties);
  const summary = "Draw the next number, for callers that can only GET; prefer POST";
  app.get(
    "/next/:prefix",
    {
      config,
      exposeHeadRoute: false,
      schema: {
        ...shared,
        operationId: "drawNumberByGet",
        summary,
        deprecated: true,
        params: prefixParams,
        querystring,
      },
    },
    (request, reply) =>
      drawOne(port, drawFieldsOf(prefixOf(request.params, request.query), request.query, request), request, reply),
  );
}

async function drawOne(
  { backend, formatter }: DrawPort,
  fields: DrawFields,
  request: FastifyRequest,
  reply: FastifyReply,
): Promise<Static<typeof drawnAnswer>> {
  const drawn = resultOf(
    await backend.propose(drawCommand(fields, callerOf(request)), proposeOptionsOf(request)),
    "drawn",
    drawFieldName,
  );
  markDraw(drawn, reply);
  const { counter, fullNumber } = formatter.number(drawn);
  return {
    full_number: fullNumber,
    counter,
    prefix: drawn.prefix,
    period: drawn.period,
    generated_at: formatter.generatedAt(drawn),
    message_id: drawn.messageId,
    ...remainingField(drawn),
    ...createdField(drawn),
  };
}

const bodyBesidePath = Type.Object(
  { ...prefixAgain, ...batchProperties },
  { ...noExtraProperties, examples: [batchFieldsExample] },
);

/** POST /batch and POST /batch/:prefix: many numbers as one record. */
function batchRoutes(app: RestApp, port: DrawPort): void {
  const config = { access: "drawer" } as const;
  const shared = {
    tags: ["numbers"],
    summary: "Draw many numbers",
    headers: idempotencyHeaders,
    response: { 200: batchAnswer, ...problemResponses },
  };

  const body = Type.Object(
    { prefix: prefixField, ...batchProperties },
    { ...noExtraProperties, examples: [batchExample] },
  );
  app.post("/batch", { config, schema: { ...shared, operationId: "drawNumbers", body } }, (request, reply) =>
    drawBatch(port, request.body.prefix, request.body, request, reply),
  );
  app.post(
    "/batch/:prefix",
    { config, schema: { ...shared, operationId: "drawNumbersOfPrefix", params: prefixParams, body: bodyBesidePath } },
    (request, reply) => drawBatch(port, prefixOf(request.params, request.body), request.body, request, reply),
  );
}

async function drawBatch(
  { backend, formatter }: DrawPort,
  prefix: string,
  body: Static<typeof bodyBesidePath>,
  request: FastifyRequest,
  reply: FastifyReply,
): Promise<Static<typeof batchAnswer>> {
  const expand = body.expand ?? true;
  if (expand && body.count > FULL_NUMBERS_MAX) {
    throw invalidField("expand", `false for a count above ${FULL_NUMBERS_MAX}: the answer then holds ranges only`);
  }
  const fields: BatchFields = {
    ...drawFieldsOf(prefix, body, request),
    count: body.count,
    contiguous: body.contiguous ?? false,
  };
  const drawn = resultOf(
    await backend.propose(batchCommand(fields, callerOf(request)), proposeOptionsOf(request)),
    "drawn",
    drawFieldName,
  );
  markDraw(drawn, reply);
  return answerOfBatch(formatter, drawn, expand);
}

/**
 * The fields of a draw, checked. The request serves as they are, since both have the same names and "" means absent.
 * @throws Problem VALIDATION_ERROR
 */
function checkedFields(request: GetNextRequest): DrawFields {
  prefixRule(request.prefix, "prefix");
  textRule(request.clientId, "client_id");
  textRule(request.correlationId, "correlation_id");
  idempotencyKeyRule(request.idempotencyKey, "idempotency_key");
  textRule(request.generatedBy, "generated_by");
  textRule(request.site, "site");
  textRule(request.partition, "partition");
  textRule(request.documentType, "document_type");
  documentDateRule(request.documentDate, "document_date");
  textRule(request.documentRef, "document_ref");
  return request;
}

/** @throws Problem VALIDATION_ERROR */
function checkedBatchFields(request: GetNextBatchRequest): BatchFields {
  checkedFields(request);
  countRule(request.count, "count");
  // Start and end of the answer describe one range.
  return { ...request, contiguous: request.contiguous ?? true };
}

function nextResponseOf(drawn: Drawn, formatter: NumberFormatter, atLeader = false): GetNextResponse {
  const { counter, fullNumber } = formatter.number(drawn);
  return {
    fullNumber,
    prefix: drawn.prefix,
    counter: BigInt(counter),
    generatedAt: formatter.generatedAt(drawn),
    messageId: drawn.messageId,
    period: drawn.period,
    replayed: drawn.replayed,
    atLeader,
    remaining: remainingInt64(drawn),
    created: hasCreated(drawn),
  };
}

function batchResponseOf(drawn: Drawn, formatter: NumberFormatter, atLeader = false): GetNextBatchResponse {
  const { first, last } = drawnEnds(drawn);
  return {
    fullNumbers: drawn.count <= FULL_NUMBERS_MAX ? formatter.fullNumbers(drawn) : [],
    prefix: drawn.prefix,
    startCounter: BigInt(first),
    endCounter: BigInt(last),
    count: drawn.count,
    generatedAt: formatter.generatedAt(drawn),
    batchId: drawn.messageId,
    ranges: formatter.ranges(drawn).map((range) => ({
      ...range,
      firstCounter: BigInt(range.firstCounter),
      lastCounter: BigInt(range.lastCounter),
    })),
    period: drawn.period,
    replayed: drawn.replayed,
    atLeader,
    remaining: remainingInt64(drawn),
    created: hasCreated(drawn),
  };
}
