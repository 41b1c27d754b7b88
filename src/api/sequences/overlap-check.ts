import { Type } from "typebox";
import type { Configure } from "../../sequence/command.js";
import type { Definition } from "../../sequence/definition/definition.js";
import type { SharedNumber } from "../../sequence/definition/overlap-index.js";
import { changeDefinition } from "../../sequence/definition-checks/validate.js";
import type { Backend, ProposeOptions } from "../backend.js";
import { mayRead } from "../endpoint/restricted-keys.js";
import { expectAnswer } from "../endpoint/results.js";
import type { Caller } from "../schema/caller.js";
import { Problem } from "../schema/problem.js";

export const overlapField = Type.Boolean({
  description: "Accept it even if another sequence could produce the same numbers",
});

/**
 * Rejects a definition that could produce the same number as another sequence.
 * @param field the request's name for the template
 * @param options the deadline of the change
 * @param caller learns about the other sequence only if it may read it
 * @throws Problem CONFLICT with a number that both would produce
 */
export async function requireNoOverlap(
  backend: Backend,
  { prefix, change }: Pick<Configure, "prefix" | "change">,
  {
    field,
    options,
    caller,
  }: { readonly field: string; readonly options: ProposeOptions | undefined; readonly caller: Caller },
): Promise<void> {
  const { answer } = await backend.query({ kind: "definition", prefix }, "linearizable", options);
  const current = answer.kind === "absent" ? undefined : expectAnswer(answer, "definition", prefix).definition;
  const next = changeDefinition(prefix, current, change, 0);
  // Apply reports a definition that is invalid in itself.
  if ("kind" in next) return;
  const [message] = await sharedNumbers(backend, [next], caller);
  if (message === undefined) return;
  throw new Problem("CONFLICT", message, { errors: [{ field, expected: "a template of its own", message }] });
}

/**
 * Checks many definitions for overlaps, in order. This is a local read, so make a linearizable one first.
 * @returns for each definition, a message if another sequence could produce its numbers
 */
export async function sharedNumbers(
  backend: Backend,
  definitions: readonly Definition[],
  caller: Caller,
): Promise<readonly (string | undefined)[]> {
  const { answer } = await backend.query({ kind: "sharedNumbers", definitions }, "local");
  const { shared } = expectAnswer(answer, "sharedNumbers", "");
  return definitions.map(({ prefix }, index) => {
    const number = shared[index];
    const other = number && mayRead(caller, number.prefix) ? number.prefix : "another sequence";
    return number && overlapMessage(prefix, { ...number, prefix: other });
  });
}

export function overlapMessage(prefix: string, { prefix: other, fullNumber }: SharedNumber): string {
  return `${prefix} and ${other} could both write numbers such as ${fullNumber}: choose a template that tells them apart, or send allow_overlap if you mean it`;
}
