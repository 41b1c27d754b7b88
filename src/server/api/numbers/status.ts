import { Type } from "typebox";
import { instantText } from "../../../lib/time.js";
import { isAbsent, readStatus } from "../../../sequence/public/queries.js";
import type { Backend } from "../backend.js";
import { defineEndpoint, defineRpc, type Fields } from "../endpoint/endpoint.js";
import { toMessage } from "../endpoint/messages.js";
import { STATUS_SERIES_MAX, unfinishedImportSchema, unfinishedJson } from "../import/unfinished.js";
import { requestScope } from "../schema/caller.js";
import { statusExample } from "../schema/examples.js";
import { consistencyField, flagField, prefixField } from "../schema/fields.js";
import { nextDraw, pausedField, refusalFields, refusalProperties } from "../schema/next-refusal.js";
import { noSequence } from "../schema/problem.js";
import { optional } from "../schema/purpose.js";
import { scopeProperties } from "../schema/requests.js";
import { instant, nullable, nullableInteger, seriesPeriod } from "../schema/responses.js";
import { toConfigInfo } from "../sequences/definition-schema.js";

const replicatedLog = {
  deprecated: true,
  description: "An alias of cluster_healthy: Folio has no separate queue, database or audit service",
};

const request = { prefix: prefixField, consistency: Type.Optional(consistencyField), ...scopeProperties };
const routeRequest = {
  ...request,
  or_shared: optional(
    flagField,
    "If the tenant doesn't have this sequence yet, use the per-tenant definition, with version 0",
  ),
};

export const GET_STATUS = defineEndpoint({
  name: "getStatus",
  route: "GET /status/:prefix",
  access: "reader",
  tag: "sequences",
  summary: "Get the status of a sequence",
  request: routeRequest,
  response: Type.Object({
    prefix: Type.String(),
    current_counter: Type.Integer({
      description: "The counter's current value. Before the first draw it is start minus step, which can be negative",
    }),
    next_counter: nullable(Type.Integer({ description: "null if the counter has reached its maximum, or is paused" })),
    next_full_number: nullable(Type.String({ description: "null if a draw would be refused" })),
    ...refusalProperties,
    period: seriesPeriod,
    total_generated: Type.Integer({
      description:
        "How many numbers the whole sequence has issued, in all periods and scopes. A reused number counts again",
    }),
    released: Type.Integer({ description: "How many numbers in this series are currently released" }),
    reserved: Type.Integer({ description: "How many numbers in this series are currently reserved" }),
    remaining: Type.Union([Type.Integer(), Type.Null()], {
      description:
        "How many numbers can still be drawn, given the maximum, the profile's format, released numbers " +
        "and what the next draw skips; null if there is no practical limit",
    }),
    is_active: Type.Boolean(),
    last_generated: nullable(instant),
    version: Type.Integer({ description: "The definition's version" }),
    cluster_healthy: Type.Boolean(),
    served_by: Type.Integer({ description: "The id of the node that responded" }),
    leader_id: nullableInteger,
    applied_index: Type.Integer({ description: "The last log entry that this response reflects" }),
    lag: Type.Integer({
      description: "The number of log entries that this node knows are committed but has not applied yet",
    }),
    unfinished_imports: Type.Optional(
      Type.Array(unfinishedImportSchema, {
        description: "The imports that haven't reached the end of their list, in any series. Absent if there are none",
      }),
    ),
    // Fields that callers of an older service read.
    redis_healthy: Type.Boolean(replicatedLog),
    queue_healthy: Type.Boolean(replicatedLog),
    database_healthy: Type.Boolean(replicatedLog),
    last_audit_counter: Type.Integer({
      deprecated: true,
      description: "Same as current_counter: every issued number has an audit record",
    }),
    paused: pausedField,
  }),
  example: { response: statusExample },
  handler: async (fields, { backend }) => statusJson(await queryStatus(backend, fields)),
});

function statusJson({ status, reading: result }: Awaited<ReturnType<typeof queryStatus>>) {
  const { definition, unfinishedImports: unfinished = [] } = status;
  const { nextCounter, nextFullNumber, refusal } = nextDraw(status);
  return {
    prefix: definition.prefix,
    current_counter: status.currentCounter,
    next_counter: nextCounter ?? null,
    next_full_number: nextFullNumber ?? null,
    ...refusalFields(refusal),
    period: status.period,
    total_generated: status.totalGenerated,
    released: status.released,
    reserved: status.reserved,
    remaining: status.remaining ?? null,
    is_active: definition.isActive,
    last_generated: status.lastGenerated === undefined ? null : instantText(status.lastGenerated),
    version: definition.version,
    cluster_healthy: result.clusterHealthy,
    served_by: result.servedBy,
    leader_id: result.leaderId ?? null,
    applied_index: result.appliedIndex,
    lag: result.lag,
    ...(unfinished.length > 0 && { unfinished_imports: unfinished.map(unfinishedJson) }),
    redis_healthy: result.clusterHealthy,
    queue_healthy: result.clusterHealthy,
    database_healthy: result.clusterHealthy,
    last_audit_counter: status.currentCounter,
    paused: status.isPaused,
  };
}

/** The message also has the definition. `next_counter` is absent where JSON has null, and `leader_id` is 0 if no leader is known. */
export const GET_STATUS_RPC = defineRpc({
  rpc: "getStatus",
  access: "reader",
  request,
  handler: async (fields, { backend }) => {
    const read = await queryStatus(backend, fields);
    const status = toMessage(statusJson(read));
    return {
      ...status,
      config: toConfigInfo(read.status.definition),
      // JSON omits these or has null, but they aren't optional in the message.
      lastGenerated: status.lastGenerated ?? "",
      nextFullNumber: status.nextFullNumber ?? "",
      refusal: status.refusal ?? "",
      refusalCode: status.refusalCode ?? "",
      leaderId: status.leaderId ?? 0n,
      unfinishedImports: status.unfinishedImports ?? [],
    };
  },
});

export async function queryStatus(
  backend: Backend,
  { prefix, consistency = "linearizable", or_shared: orShared, ...scope }: Fields<typeof routeRequest>,
) {
  const result = await backend.query(
    readStatus,
    {
      prefix,
      scope: requestScope(scope),
      importSeriesMax: STATUS_SERIES_MAX,
      ...(orShared && { orShared }),
    },
    consistency,
  );
  if (isAbsent(result.answer)) throw noSequence(prefix, result.answer);
  return { reading: result, status: result.answer };
}
