import { Type } from "typebox";
import { readNumber } from "../../../sequence/public/formats.js";
import { snakeCase } from "../../../sequence/public/names.js";
import { tryDefinitions } from "../../../sequence/public/queries.js";
import type { ResetDone } from "../../../sequence/public/requests.js";
import { noticeOr } from "../endpoint/after-commit.js";
import type { EndpointContext } from "../endpoint/context.js";
import { defineEndpoint, defineRpc, type Fields } from "../endpoint/endpoint.js";
import { checkNewTenant } from "../endpoint/new-tenant.js";
import { requestProvenance, requestScope } from "../schema/caller.js";
import {
  counterField,
  flagField,
  idempotencyKeyField,
  periodField,
  prefixField,
  reasonField,
  SAFE_INTEGER,
  versionField,
} from "../schema/fields.js";
import { invalidField, Problem } from "../schema/problem.js";
import { optional } from "../schema/purpose.js";
import {
  authorProperties,
  deprecated,
  noExtraProperties,
  olderAuthorProperties,
  readAliased,
  scopeProperties,
} from "../schema/requests.js";

const series = {
  period: optional(periodField, "The counter's period; defaults to the current period"),
  ...scopeProperties,
};
const request = {
  prefix: prefixField,
  new_value: optional(
    counterField,
    "The new counter value; required unless set_to is sent. The next new number is this value plus the sequence's " +
      "step, unless the counter still has to skip after a restore or an unfinished import. Released numbers may be reused first",
  ),
  set_to: optional(deprecated(counterField), "The older name of new_value"),
  reason: reasonField,
  force: optional(flagField, "Proceed even if issued numbers could be issued again"),
  expected_version: optional(versionField, "Proceed only if the definition's current version matches this value"),
  reset_key: optional(
    idempotencyKeyField,
    "Makes the call safe to resend: a later reset of this sequence with the same key changes nothing, and returns the first result",
  ),
  ...series,
  ...authorProperties,
  ...olderAuthorProperties,
};

const route = {
  access: "operator",
  tag: "administration",
  summary: "Set a counter to a new value, from which it continues",
  request,
  response: Type.Object({
    success: Type.Boolean(),
    message: Type.String(),
    old_value: Type.Integer({ description: "The counter before the reset" }),
    new_value: Type.Integer(),
    reset_id: Type.String({ description: "The request_id in the audit trail. A resend gets that of the first reset" }),
    exact_old_value: Type.Optional(
      Type.Integer({
        description:
          "Set if old_value was rounded down to a whole step: the counter that a reset under earlier settings had set",
      }),
    ),
  }),
  example: {
    request: { new_value: 100, reason: "renumber for 2027" },
    response: {
      success: true,
      message: "the counter of SG was moved from 2 to 100; the numbers from 3 to 100 are recorded as skipped",
      old_value: 2,
      new_value: 100,
      reset_id: "2681296c8f62-w",
    },
  },
  handler: async (fields: Fields<typeof request>, context: EndpointContext) => {
    const { success, message, oldValue, newValue, exactOldValue, resendOf } = await resetCounter(fields, context);
    return {
      success,
      message,
      old_value: Number(oldValue),
      new_value: Number(newValue),
      reset_id: resendOf ?? context.caller.requestId,
      ...(exactOldValue !== undefined && { exact_old_value: exactOldValue }),
    };
  },
} as const;

export const RESET_COUNTER = defineEndpoint({ ...route, name: "resetCounter", route: "POST /reset" });
export const RESET_COUNTER_OF_PREFIX = defineEndpoint({
  ...route,
  name: "resetCounterOfPrefix",
  route: "POST /reset/:prefix",
});

/** Unlike the REST request, the gRPC message nests the period and the scope's fields in `scope`. */
export const RESET_COUNTER_RPC = defineRpc({
  rpc: "resetCounter",
  access: "operator",
  request: {
    prefix: prefixField,
    new_value: counterField,
    reason: reasonField,
    force: flagField,
    expected_version: request.expected_version,
    reset_key: request.reset_key,
    scope: Type.Optional(Type.Object(series, noExtraProperties)),
    client_id: request.client_id,
    correlation_id: request.correlation_id,
  },
  handler: ({ scope, ...fields }, context) => resetCounter({ ...fields, ...scope }, context, "scope."),
});

/**
 * Proposes the reset, and returns its result in the gRPC message's form.
 * @param seriesPath what precedes the names of the series' fields in errors
 */
export async function resetCounter(fields: Fields<typeof request>, context: EndpointContext, seriesPath = "") {
  const { propose } = context;
  const { prefix, reason, force = false, period = "", expected_version: expectedVersion } = fields;
  const newValue = readAliased<"new_value" | "set_to", number>(fields, "new_value", "set_to");
  if (newValue === undefined) throw invalidField("new_value", SAFE_INTEGER);
  const command = {
    kind: "reset",
    prefix,
    // JSON allows -0, which must not get into the journal.
    newValue: newValue === 0 ? 0 : newValue,
    reason,
    force,
    scope: requestScope(fields),
    period,
    ...(fields.reset_key && { resetKey: fields.reset_key }),
    ...(expectedVersion === undefined ? {} : { expectedVersion }),
  } as const;
  await checkNewTenant(prefix, context);
  const done = await propose(command, "reset", (field) => {
    const name = snakeCase(field);
    if (name === "new_value" && fields.new_value === undefined) return "set_to";
    return name in series ? seriesPath + name : name;
  }).catch((error: unknown) => offerYearlyRule(error, command, context));
  return {
    success: true,
    message: describeReset(done),
    oldValue: BigInt(counterBefore(done)),
    newValue: BigInt(done.newValue),
    ...(done.exactValue !== undefined && { exactOldValue: done.exactValue }),
    ...(done.resendOf !== undefined && { resendOf: done.resendOf }),
  };
}

/** Callers undo a reset by going back to this value, so it must include a carried counter. */
function counterBefore({ carriedValue, oldValue }: ResetDone): number {
  return carriedValue ?? oldValue;
}

function describeReset(done: ResetDone): string {
  const name = done.period === "" ? done.prefix : `${done.prefix} (${done.period})`;
  const oldValue = counterBefore(done);
  const exact = done.exactValue === undefined ? "" : ` (exactly ${done.exactValue})`;
  const moved = `the counter of ${name} was moved from ${oldValue}${exact} to ${done.newValue}`;
  if (done.isNewSeries) return `${moved}; a new series begins, and earlier documents keep their numbers`;
  const { skipped } = done;
  // `skipped` may include numbers that earlier resets skipped, perhaps with another step, so describe only its new
  // part.
  if (skipped === undefined || skipped.last <= oldValue) return moved;
  const from = skipped.first > oldValue ? `from ${skipped.first}` : `after ${oldValue} up`;
  return `${moved}; the numbers ${from} to ${skipped.last} are recorded as skipped`;
}

interface Move {
  readonly prefix: string;
  readonly newValue: number;
}

/** Rethrows a reset's error. If the operator tried to restart a counter that the yearly rule would restart, it says so. */
async function offerYearlyRule(error: unknown, move: Move, context: EndpointContext): Promise<never> {
  if (!(error instanceof Problem) || error.code !== "CONFLICT") throw error;
  if (!(await noticeOr(false, wouldRestart(move, context)))) throw error;
  const message = `${error.message}. To restart the counter now and every year, you need no reset: run folio config set ${move.prefix} --reset-rule yearly`;
  const errors = error.errors.map((one) => ({ ...one, expected: message, message }));
  throw new Problem(error.code, message, { kind: error.kind, errors });
}

/** Tries the change, because it only helps if the format shows the year, and this year has no number yet. */
async function wouldRestart({ prefix, newValue }: Move, { backend, caller, writeOptions }: EndpointContext) {
  const provenance = requestProvenance({}, caller);
  const command = { kind: "configure", provenance, prefix, change: { resetRule: "yearly" }, ifAbsent: false } as const;
  const [outcome] = (await backend.query(tryDefinitions, [command], "local", writeOptions)).answer;
  const next = outcome?.nextNumbers[0];
  if (outcome?.before?.resetRule !== "never" || outcome.result.kind === "refused" || next === undefined) return false;
  const { definition } = outcome.result;
  return newValue <= definition.start && readNumber(definition, next)?.counter === definition.start;
}
