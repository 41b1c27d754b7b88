import type * as wire from "../../generated/sequential_id/sequential_id.js";
import type { Definition } from "../../sequence/definition/definition.js";
import type { StatusAnswer } from "../../sequence/query.js";
import type { Drawn } from "../../sequence/result.js";
import type { NumberFormatter } from "../endpoint/number-formatter.js";
import type { BatchFields, DrawFields } from "../numbers/draw.js";
import { FULL_NUMBERS_MAX } from "../schema/fields.js";
import { countRule, prefixRule, reasonRule, safeNumber, settingRules, textRule } from "../schema/grpc-validators.js";
import { invalidField, snakeCase } from "../schema/problem.js";
import type { ConfigureFields } from "../sequences/configure.js";
import type { ResetFields } from "../sequences/reset.js";

/** Messages of the package sequential_id, and the way between them and the domain. */

/** @throws Problem VALIDATION_ERROR */
export function drawFieldsOf(request: wire.GetNextRequest): DrawFields {
  prefixRule(request.prefix, "prefix");
  textRule(request.clientId, "client_id");
  textRule(request.generatedBy, "generated_by");
  textRule(request.correlationId, "correlation_id");
  return request;
}

/** @throws Problem VALIDATION_ERROR */
export function batchFieldsOf(request: wire.GetNextBatchRequest): BatchFields {
  drawFieldsOf(request);
  countRule(request.count, "count");
  if (request.count > FULL_NUMBERS_MAX) throw invalidField("count", `an integer from 1 to ${FULL_NUMBERS_MAX}`);
  return { ...request, contiguous: false };
}

/** @throws Problem VALIDATION_ERROR */
export function resetFieldsOf(request: wire.ResetCounterRequest): ResetFields {
  prefixRule(request.prefix, "prefix");
  reasonRule(request.reason, "reason");
  textRule(request.adminUser, "admin_user");
  const { prefix, reason, force, adminUser } = request;
  return { prefix, reason, force, newValue: safeNumber(request.setTo, "set_to"), generatedBy: adminUser };
}

/** @throws Problem VALIDATION_ERROR */
export function configureFieldsOf(request: wire.UpdateConfigRequest): ConfigureFields {
  const { prefix, paddingLength, formatTemplate, resetRule, adminUser } = request;
  prefixRule(prefix, "prefix");
  textRule(adminUser, "admin_user");
  // What proto3 leaves out arrives as 0 or "".
  const padding = paddingLength === 0 ? undefined : paddingLength;
  settingRules.padding(padding, "padding_length");
  settingRules.template(formatTemplate, "format_template");
  if (resetRule !== "") settingRules.resetRule(resetRule, "reset_rule");
  const change = {
    ...(padding === undefined ? {} : { padding }),
    ...(formatTemplate === "" ? {} : { template: formatTemplate }),
    ...(resetRule === "" ? {} : { resetRule: resetRule as Definition["resetRule"] }),
  };
  return { prefix, change, generatedBy: adminUser };
}

const NAMES: ReadonlyMap<string, string> = new Map([
  ["newValue", "set_to"],
  ["template", "format_template"],
  ["padding", "padding_length"],
]);

/** A field of a command as callers of this package know it. */
export function olderFieldName(field: string): string {
  return NAMES.get(field) ?? snakeCase(field);
}

export function nextResponseOf(drawn: Drawn, formatter: NumberFormatter): wire.GetNextResponse {
  const { counter, fullNumber } = formatter.number(drawn);
  return {
    fullNumber,
    counter: BigInt(counter),
    prefix: drawn.prefix,
    messageId: drawn.messageId,
    generatedAt: seconds(drawn.time),
  };
}

export function batchResponseOf(drawn: Drawn, formatter: NumberFormatter): wire.GetNextBatchResponse {
  return {
    ids: formatter.numbers(drawn).map(({ fullNumber, counter }) => ({ fullNumber, counter: BigInt(counter) })),
    batchId: drawn.messageId,
    count: drawn.count,
    generatedAt: seconds(drawn.time),
  };
}

export function statusResponseOf(status: StatusAnswer, isHealthy: boolean): wire.GetStatusResponse {
  return {
    currentCounter: BigInt(status.currentCounter),
    nextCounter: BigInt(status.nextCounter ?? 0),
    prefix: status.definition.prefix,
    redisHealthy: isHealthy,
    queueHealthy: isHealthy,
    dbHealthy: isHealthy,
    lastAuditCounter: BigInt(status.currentCounter),
  };
}

export function configOf(definition: Definition): wire.PrefixConfig {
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
