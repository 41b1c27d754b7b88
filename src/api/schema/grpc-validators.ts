import { Compile } from "typebox/schema";
import type { SettingName } from "../../sequence/definition/definition.js";
import * as fields from "./fields.js";
import { invalidField } from "./problem.js";

/**
 * Checks one field against the rule that REST has for it. Proto3 does not tell an empty text from an absent one, so that
 * "" passes wherever the field may be left out.
 * @throws Problem VALIDATION_ERROR naming the field as the .proto file does
 */
export type FieldRule = (value: unknown, field: string) => void;

function required(schema: fields.FieldSchema): FieldRule {
  const compiled = Compile(schema);
  const expected = schema.description ?? "valid";
  return (value, field) => {
    if (!compiled.Check(value)) throw invalidField(field, expected);
  };
}

function unlessEmpty(schema: fields.FieldSchema): FieldRule {
  const rule = required(schema);
  return (value, field) => {
    if (value !== "") rule(value, field);
  };
}

function unlessAbsent(schema: fields.FieldSchema): FieldRule {
  const rule = required(schema);
  return (value, field) => {
    if (value !== undefined) rule(value, field);
  };
}

export const prefixRule = required(fields.prefixField);
export const optionalPrefixRule = unlessEmpty(fields.prefixField);
export const auditKindRule = unlessEmpty(fields.auditKindField);
export const instantRule = unlessEmpty(fields.instantField);
export const messageIdRule = unlessEmpty(fields.messageIdField);
export const pageLimitRule = required(fields.pageLimitField);
export const eventsAfterRule = unlessEmpty(fields.eventsAfterField);
export const countRule = required(fields.countField);
export const reasonRule = required(fields.reasonField);
export const versionRule = unlessAbsent(fields.versionField);
export const textRule = unlessEmpty(fields.textField);
export const idempotencyKeyRule = unlessEmpty(fields.idempotencyKeyField);
export const documentDateRule = unlessEmpty(fields.documentDateField);
export const periodRule = unlessEmpty(fields.periodField);
export const consistencyRule = unlessEmpty(fields.consistencyField);
export const requestIdRule = required(fields.requestIdField);

/** Of a definition's settings; what is absent is not looked at. */
export const settingRules = Object.fromEntries(
  Object.entries(fields.settingFields).map(([name, schema]) => [name, unlessAbsent(schema)]),
) as Readonly<Record<SettingName, FieldRule>>;

const SAFE_RANGE = `an integer from 0 to ${Number.MAX_SAFE_INTEGER}`;

/**
 * An int64 as a number, checked before it could lose digits.
 * @throws Problem VALIDATION_ERROR outside 0 to 2^53-1
 */
export function safeNumber(value: bigint, field: string): number {
  if (value < 0n || value > BigInt(Number.MAX_SAFE_INTEGER)) throw invalidField(field, SAFE_RANGE);
  return Number(value);
}

export function optionalSafeNumber(value: bigint | undefined, field: string): number | undefined {
  return value === undefined ? undefined : safeNumber(value, field);
}
