import { type Static, type TObject, Type } from "typebox";
import type { Reset } from "../../sequence/command.js";
import type { ResetDone } from "../../sequence/result.js";
import type { EndpointContext } from "../endpoint/context.js";
import { defineEndpoint } from "../endpoint/endpoint.js";
import { resultOf } from "../endpoint/results.js";
import { authorFieldsOf, scopeFieldsOf } from "../rest/request-context.js";
import { type AuthorFields, type Caller, provenance, type ScopeFields, scopeValues } from "../schema/caller.js";
import { deprecated, olderAuthorProperties, underOneName } from "../schema/deprecated-fields.js";
import { resetDoneExample, resetFieldsExample } from "../schema/examples.js";
import { restName } from "../schema/field-names.js";
import {
  counterField,
  flagField,
  periodField,
  prefixField,
  reasonField,
  SAFE_INTEGER,
  versionField,
} from "../schema/fields.js";
import { invalidField } from "../schema/problem.js";
import { authorProperties, scopeProperties } from "../schema/requests.js";

const fields = {
  prefix: prefixField,
  new_value: Type.Optional(counterField),
  set_to: Type.Optional(deprecated(counterField)),
  reason: reasonField,
  force: Type.Optional(flagField),
  expected_version: Type.Optional(versionField),
  period: Type.Optional(periodField),
  ...authorProperties,
  ...olderAuthorProperties,
  ...scopeProperties,
};

const shared = {
  access: "operator",
  tag: "administration",
  summary: "Move a counter; the next number is new_value + step",
  request: fields,
  response: Type.Object({
    success: Type.Boolean(),
    message: Type.String(),
    old_value: Type.Integer(),
    new_value: Type.Integer(),
    reset_id: Type.String({ description: "What the audit trail has as request_id" }),
  }),
  example: { request: resetFieldsExample, response: resetDoneExample },
  handler: reset,
} as const;

/** Over gRPC the series is a message of its own (reset-rpc.ts). */
export const RESET_COUNTER = defineEndpoint({ ...shared, name: "resetCounter", route: "POST /reset" });
export const RESET_COUNTER_OF_PREFIX = defineEndpoint({
  ...shared,
  name: "resetCounterOfPrefix",
  route: "POST /reset/:prefix",
});

export interface ResetFields extends AuthorFields, ScopeFields {
  readonly prefix: string;
  readonly newValue: number;
  readonly reason: string;
  readonly force?: boolean | undefined;
  readonly expectedVersion?: number | undefined;
  readonly period?: string | undefined;
}

export function resetCommand(fields: ResetFields, caller: Caller): Reset {
  return {
    kind: "reset",
    provenance: provenance(fields, caller),
    prefix: fields.prefix,
    // -0 is a safe integer, too, and would be journalled as such.
    newValue: fields.newValue === 0 ? 0 : fields.newValue,
    reason: fields.reason,
    force: fields.force ?? false,
    scope: scopeValues(fields),
    period: fields.period ?? "",
    ...(fields.expectedVersion === undefined ? {} : { expectedVersion: fields.expectedVersion }),
  };
}

/** What a reset did, in a sentence. */
export function resetSentence(done: ResetDone): string {
  const series = done.period === "" ? done.prefix : `${done.prefix} (${done.period})`;
  const moved = `the counter of ${series} went from ${done.oldValue} to ${done.newValue}`;
  if (done.skipped === undefined) return moved;
  return `${moved}; the numbers from ${done.skipped.first} to ${done.skipped.last} are skipped and journalled as such`;
}

async function reset(given: Static<TObject<typeof fields>>, { backend, caller, writeOptions }: EndpointContext) {
  const command = resetCommand(
    {
      prefix: given.prefix,
      newValue: newValueOf(given),
      reason: given.reason,
      force: given.force,
      expectedVersion: given.expected_version,
      period: given.period,
      ...authorFieldsOf(given),
      ...scopeFieldsOf(given),
    },
    caller,
  );
  const valueName = given.new_value === undefined ? "set_to" : "new_value";
  const name = (field: string) => (field === "newValue" ? valueName : restName(field));
  const done = resultOf(await backend.propose(command, writeOptions), "reset", name);
  return {
    success: true,
    message: resetSentence(done),
    old_value: done.oldValue,
    new_value: done.newValue,
    reset_id: caller.requestId,
  };
}

/** `set_to` is the older name of `new_value`. */
function newValueOf(body: { readonly new_value?: number; readonly set_to?: number }): number {
  const newValue = underOneName(body, "new_value", "set_to");
  if (newValue === undefined) throw invalidField("new_value", SAFE_INTEGER);
  return newValue;
}
