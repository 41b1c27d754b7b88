import type { FastifyReply } from "fastify";
import { type Static, Type } from "typebox";
import type { GetNextBatchResponse, GetNextResponse } from "../../../generated/sequentialid/sequential_id.js";
import { snakeCase } from "../../../sequence/public/names.js";
import type { Draw } from "../../../sequence/public/requests.js";
import type { DrawBackend } from "../backend.js";
import type { Fields } from "../endpoint/endpoint.js";
import { requestReader } from "../endpoint/messages.js";
import {
  counterBounds,
  createdField,
  hasCreated,
  NumberFormatter,
  remainingField,
  remainingInt64,
} from "../endpoint/number-formatter.js";
import { expectResult } from "../endpoint/results.js";
import type { RpcNamed } from "../endpoint/rpc.js";
import { KEY_HEADER, readDeadline, readIdempotencyKey, requestCaller } from "../rest/request-context.js";
import type { RestApp } from "../rest/types.js";
import { type Caller, requestProvenance, requestScope } from "../schema/caller.js";
import {
  DAY_EXPECTED,
  FULL_NUMBERS_MAX,
  flagField,
  idempotencyKeyField,
  isDay,
  prefixField,
} from "../schema/fields.js";
import { invalidField } from "../schema/problem.js";
import {
  idempotencyHeaders,
  noExtraProperties,
  optionalPrefix,
  prefixParams,
  requireSamePrefix,
} from "../schema/requests.js";
import { problemResponses } from "../schema/responses.js";
import { restName } from "../schema/setting-names.js";
import { batchBody, batchProperties, batchResponse, drawProperties, drawResponse } from "./draw-schemas.js";
import type { DatedDraw } from "./retry-date.js";

/**
 * Draws are the hot path, and worker processes serve them with a backend that can only propose. So they have their own routes
 * and RPCs instead of `defineEndpoint`, and build no context for each request.
 */

const drawRequest = { prefix: prefixField, ...drawProperties };
export type DrawRequest = Fields<typeof drawRequest>;
type DrawSize = Pick<Draw, "count" | "batch" | "contiguous">;

const ONE_NUMBER: DrawSize = { count: 1, batch: false, contiguous: false };

/** @throws Problem VALIDATION_ERROR on document_date */
export function drawCommand(request: DrawRequest, caller: Caller, idempotencyKey = "", size = ONE_NUMBER): Draw {
  const { document_date: documentDate = "" } = request;
  // The schema's pattern accepts 30 February.
  if (documentDate !== "" && !isDay(documentDate)) throw invalidField("document_date", DAY_EXPECTED);
  const { earlierPrincipals } = caller;
  return {
    kind: "draw",
    provenance: requestProvenance(request, caller),
    prefix: request.prefix,
    count: size.count,
    batch: size.batch,
    contiguous: size.contiguous,
    scope: requestScope(request),
    documentDate,
    documentRef: request.document_ref ?? "",
    idempotencyKey,
    ...(idempotencyKey === "" || earlierPrincipals === undefined ? {} : { earlierPrincipals }),
  };
}

/** POST /next, GET /next/:prefix, POST /batch and POST /batch/:prefix. */
export function addDrawRoutes(app: RestApp, backend: DrawBackend): void {
  const formatter = new NumberFormatter();
  const draw = async (fields: DrawRequest, reply: FastifyReply, size?: DrawSize): Promise<DatedDraw> => {
    const { request } = reply;
    const command = drawCommand(fields, requestCaller(request), readIdempotencyKey(request), size);
    const options = { ...readDeadline(request), isAborted: () => reply.raw.destroyed };
    const drawn = expectResult(await backend.propose(command, options), "drawn", restFieldName);
    reply.header("cache-control", "no-store");
    if (drawn.replayed) reply.header("idempotency-replayed", "true");
    return drawn;
  };
  const next = (fields: DrawRequest, reply: FastifyReply) =>
    draw(fields, reply).then((drawn) => nextBody(drawn, formatter));
  const batch = async (fields: DrawRequest & Fields<typeof batchProperties>, reply: FastifyReply) => {
    const { count, expand = true, contiguous = false } = fields;
    if (expand && count > FULL_NUMBERS_MAX) {
      throw invalidField("expand", `false for a count above ${FULL_NUMBERS_MAX}: the response then has ranges only`);
    }
    return batchBody(formatter, await draw(fields, reply, { count, batch: true, contiguous }), expand);
  };

  const config = { access: "drawer" } as const;
  app.post("/next", { config, schema: NEXT }, ({ body }, reply) => next(body, reply));
  app.get("/next/:prefix", { config, schema: NEXT_BY_GET, exposeHeadRoute: false }, ({ params, query }, reply) =>
    next({ ...query, prefix: requireSamePrefix(params, query) }, reply),
  );
  app.post("/batch", { config, schema: BATCH }, ({ body }, reply) => batch(body, reply));
  app.post("/batch/:prefix", { config, schema: BATCH_OF_PREFIX }, ({ params, body }, reply) =>
    batch({ ...body, prefix: requireSamePrefix(params, body) }, reply),
  );
}

const anyDraw = { tags: ["numbers"], headers: idempotencyHeaders };
const oneNumber = { ...anyDraw, response: { 200: drawResponse, ...problemResponses } };
const manyNumbers = { ...anyDraw, summary: "Draw many numbers", response: { 200: batchResponse, ...problemResponses } };
const batchExample = { count: 3, document_ref: "92f0c6a5-8e31-4d7b-b5a9-2c4e6d1f7038" };

const NEXT = {
  ...oneNumber,
  operationId: "drawNumber",
  summary: "Draw the next number",
  body: Type.Object(drawRequest, {
    ...noExtraProperties,
    examples: [{ prefix: "INV", document_ref: "0b9c6f1e-7a52-4d3b-9e41-5c8f2a7d6b10" }],
  }),
};
const NEXT_BY_GET = {
  ...oneNumber,
  operationId: "drawNumberByGet",
  summary: "Draw the next number, for clients that can only send GET requests; prefer POST",
  deprecated: true,
  params: prefixParams,
  querystring: Type.Object({ ...optionalPrefix, ...drawProperties }, noExtraProperties),
};
const BATCH = {
  ...manyNumbers,
  operationId: "drawNumbers",
  body: Type.Object(
    { prefix: prefixField, ...batchProperties },
    { ...noExtraProperties, examples: [{ prefix: "PO", ...batchExample }] },
  ),
};
const BATCH_OF_PREFIX = {
  ...manyNumbers,
  operationId: "drawNumbersOfPrefix",
  params: prefixParams,
  body: Type.Object({ ...optionalPrefix, ...batchProperties }, { ...noExtraProperties, examples: [batchExample] }),
};

function restFieldName(field: string): string {
  return field === "idempotencyKey" ? KEY_HEADER : restName(field);
}

export function nextBody(drawn: DatedDraw, formatter: NumberFormatter): Static<typeof drawResponse> {
  const { counter, fullNumber } = formatter.number(drawn);
  return {
    full_number: fullNumber,
    counter,
    prefix: drawn.prefix,
    period: drawn.period,
    generated_at: formatter.generatedAt(drawn),
    message_id: drawn.messageId,
    dated: drawn.currentDate ?? formatter.date(drawn),
    ...remainingField(drawn),
    ...createdField(drawn),
    ...(drawn.otherDate !== undefined && { document_date: drawn.otherDate }),
  };
}

const drawMessage = { ...drawRequest, idempotency_key: Type.Optional(idempotencyKeyField) };
/** The fields of the two RPCs' requests. */
export const DRAW_RPC_REQUESTS = {
  getNext: drawMessage,
  getNextBatch: { ...drawMessage, count: batchProperties.count, contiguous: Type.Optional(flagField) },
};
const readNext = requestReader(DRAW_RPC_REQUESTS.getNext);
const readBatch = requestReader(DRAW_RPC_REQUESTS.getNextBatch);

/** GetNext and GetNextBatch. */
export function drawRpcs(backend: DrawBackend): { readonly [Name in "getNext" | "getNextBatch"]: RpcNamed<Name> } {
  const formatter = new NumberFormatter();
  return {
    getNext: {
      access: "drawer",
      run: (message, { caller, proposeOptions, isAborted }) => {
        const request = readNext(message);
        return backend
          .propose(drawCommand(request, caller, request.idempotency_key), { ...proposeOptions, isAborted })
          .then((result) => nextMessage(expectResult(result, "drawn", snakeCase), formatter, backend.isLeader));
      },
    },
    getNextBatch: {
      access: "drawer",
      run: async (message, { caller, proposeOptions, isAborted }) => {
        const request = readBatch(message);
        // Contiguous by default, because start_counter and end_counter describe one range.
        const { count, contiguous = true, idempotency_key: key } = request;
        const command = drawCommand(request, caller, key, { count, batch: true, contiguous });
        const drawn = expectResult(
          await backend.propose(command, { ...proposeOptions, isAborted }),
          "drawn",
          snakeCase,
        );
        return batchMessage(drawn, formatter, backend.isLeader);
      },
    },
  };
}

export function nextMessage(drawn: DatedDraw, formatter: NumberFormatter, atLeader = false): GetNextResponse {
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
    documentDate: drawn.otherDate ?? "",
    dated: drawn.currentDate ?? formatter.date(drawn),
  };
}

export function batchMessage(drawn: DatedDraw, formatter: NumberFormatter, atLeader = false): GetNextBatchResponse {
  const { first, last } = counterBounds(drawn);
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
    documentDate: drawn.otherDate ?? "",
    state: "",
    imported: false,
  };
}
