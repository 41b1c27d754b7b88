import { Type } from "typebox";
import * as wire from "../../generated/sequential_id/sequential_id.js";
import { HealthResponse_Status } from "../../generated/sequentialid/sequential_id.js";
import type { Definition } from "../../sequence/public/definitions.js";
import { snakeCase } from "../../sequence/public/names.js";
import type { EndpointContext, EndpointDependencies } from "../api/endpoint/context.js";
import type { Fields } from "../api/endpoint/endpoint.js";
import type { RpcsOf } from "../api/endpoint/rpc.js";
import { messageHandler } from "../api/grpc/endpoint-rpc.js";
import { healthMessage } from "../api/grpc/health-message.js";
import { drawCommand } from "../api/numbers/draw.js";
import { queryStatus } from "../api/numbers/status.js";
import {
  counterField,
  FULL_NUMBERS_MAX,
  flagField,
  integer,
  prefixField,
  reasonField,
  settingFields,
} from "../api/schema/fields.js";
import { nextDraw } from "../api/schema/next-refusal.js";
import { authorProperties, olderAuthorProperties } from "../api/schema/requests.js";
import { configure, configureCommand, findDefinition, notCreated } from "../api/sequences/configure.js";
import { resetCounter } from "../api/sequences/reset.js";
import { ZoneCache } from "../api/sequences/zone-transitions.js";

export const OLDER_SERVICE = "sequential_id.SequentialIDService";

const sequence = { prefix: prefixField };
const nextRequest = { ...sequence, ...authorProperties };
const batchRequest = { ...nextRequest, count: integer(1, FULL_NUMBERS_MAX) };
const resetRequest = {
  ...sequence,
  set_to: counterField,
  reason: reasonField,
  force: flagField,
  ...olderAuthorProperties,
};
const configRequest = {
  ...sequence,
  // An omitted padding arrives as 0.
  padding_length: Type.Unsafe<number>({ ...settingFields.padding, minimum: 0 }),
  format_template: Type.Optional(Type.Unsafe<string>(settingFields.template)),
  reset_rule: Type.Optional(Type.Unsafe<Definition["resetRule"]>(settingFields.resetRule)),
  create_if_not_exists: flagField,
  ...olderAuthorProperties,
};

/** The RPCs of sequential_id.SequentialIDService, the service's first version. It gets no new features. */
export function olderRpcs(
  dependencies: EndpointDependencies,
  version: string,
): RpcsOf<typeof wire.SequentialIDServiceService> {
  return {
    getNext: { access: "drawer", run: messageHandler(dependencies, nextRequest, getNext) },
    getNextBatch: { access: "drawer", run: messageHandler(dependencies, batchRequest, getNextBatch) },
    resetCounter: {
      access: "operator",
      run: messageHandler(dependencies, resetRequest, async (request, context) => ({
        ...(await resetCounter(request, context)),
        resetId: context.caller.requestId,
      })),
    },
    getStatus: { access: "reader", run: messageHandler(dependencies, sequence, getStatus) },
    healthCheck: {
      access: "open",
      run: async ({ service }) => {
        const { status, details } = healthMessage(dependencies.backend.cluster(), version);
        const { SERVING, NOT_SERVING, SERVICE_UNKNOWN } = wire.HealthCheckResponse_ServingStatus;
        if (service !== "" && service !== OLDER_SERVICE) return { status: SERVICE_UNKNOWN, details };
        return { status: status === HealthResponse_Status.SERVING ? SERVING : NOT_SERVING, details };
      },
    },
    getConfig: {
      access: "reader",
      run: messageHandler(dependencies, sequence, async ({ prefix }, { backend }) => {
        const definition = await findDefinition(backend, prefix);
        return { config: definition && toPrefixConfig(definition), exists: definition !== undefined };
      }),
    },
    updateConfig: { access: "operator", run: messageHandler(dependencies, configRequest, updateConfig) },
  };
}

async function getNext(request: Fields<typeof nextRequest>, { caller, formatter, propose }: EndpointContext) {
  const drawn = await propose(drawCommand(request, caller), "drawn", fieldName);
  const { counter, fullNumber } = formatter.number(drawn);
  const { prefix, messageId, time } = drawn;
  return { fullNumber, counter: BigInt(counter), prefix, messageId, generatedAt: seconds(time) };
}

async function getNextBatch(request: Fields<typeof batchRequest>, { caller, formatter, propose }: EndpointContext) {
  const size = { count: request.count, batch: true, contiguous: false };
  const drawn = await propose(drawCommand(request, caller, "", size), "drawn", fieldName);
  const ids = formatter.numbers(drawn).map(({ fullNumber, counter }) => ({ fullNumber, counter: BigInt(counter) }));
  return { ids, batchId: drawn.messageId, count: drawn.count, generatedAt: seconds(drawn.time) };
}

async function getStatus(request: Fields<typeof sequence>, { backend }: EndpointContext) {
  const { status, reading } = await queryStatus(backend, request);
  return {
    currentCounter: BigInt(status.currentCounter),
    nextCounter: BigInt(nextDraw(status).nextCounter ?? 0),
    prefix: status.definition.prefix,
    // The first version had a Redis, a queue and a database. The replicated log replaces all three.
    redisHealthy: reading.clusterHealthy,
    queueHealthy: reading.clusterHealthy,
    dbHealthy: reading.clusterHealthy,
    lastAuditCounter: BigInt(status.currentCounter),
  };
}

async function updateConfig(request: Fields<typeof configRequest>, context: EndpointContext) {
  const { backend, propose, shared } = context;
  const { prefix, padding_length: padding, format_template: template, reset_rule: resetRule } = request;
  const change = { ...(padding !== 0 && { padding }), ...(template && { template }), ...(resetRule && { resetRule }) };
  const old = await findDefinition(backend, prefix);
  if (old === undefined && !request.create_if_not_exists) throw notCreated(prefix);
  const command = configureCommand({ prefix, change }, shared(ZoneCache));
  // This request has no field to allow an overlap, so it skips that check.
  const { definition, message } = await configure(command, context, {
    fieldName,
    propose: (proposal) => propose(proposal, "configured", fieldName),
  });
  return {
    success: true,
    message,
    oldConfig: old && toPrefixConfig(old),
    newConfig: toPrefixConfig(definition),
  };
}

/** Translates a field of a command to this package's name for it. */
function fieldName(field: string): string {
  if (field === "template") return "format_template";
  return field === "padding" ? "padding_length" : snakeCase(field);
}

function toPrefixConfig(definition: Definition): wire.PrefixConfig {
  return {
    prefix: definition.prefix,
    paddingLength: definition.padding,
    formatTemplate: definition.template,
    resetRule: definition.resetRule,
    lastResetAt: 0n,
    createdAt: seconds(definition.createdAt),
    updatedAt: seconds(definition.updatedAt),
  };
}

/** @param time ms since the epoch */
function seconds(time: number): bigint {
  return BigInt(Math.floor(time / 1000));
}
