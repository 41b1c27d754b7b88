import type { Configure } from "../../sequence/command.js";
import type { Definition } from "../../sequence/definition/definition.js";
import { EMPTY_SCOPE } from "../../sequence/definition/template/template.js";
import type { Configured } from "../../sequence/result.js";
import type { Backend, ProposeOptions } from "../backend.js";

/**
 * A new `start` only applies to new counters. For a sequence in use, this hint says so and how to move the counter now; "" if
 * `start` is the next number anyway.
 */
export async function startHint(
  backend: Backend,
  { change: { start }, prefix }: Pick<Configure, "change" | "prefix">,
  { created, definition }: Configured,
  options: ProposeOptions | undefined,
): Promise<string> {
  if (start === undefined) return "";
  if (created) return restartHint(definition);
  const { answer } = await backend.query({ kind: "status", prefix, scope: EMPTY_SCOPE }, "linearizable", options);
  if (answer.kind !== "status" || answer.totalGenerated === 0) return restartHint(definition);
  const { scope, step } = definition;
  const { nextCounter = 0, nextFullNumber = `number ${nextCounter}` } = answer;
  const isOne = scope === "global";
  if (isOne && nextCounter === start) return "";
  const continuation = isOne ? `${prefix} continues with ${nextFullNumber}` : "counters in use continue where they are";
  const hint = `; start applies from the next series, and ${continuation}`;
  if (isOne && start < nextCounter) return hint;
  const which = isOne ? "" : ` --${scope.replace("_", "-")} NAME`;
  return `${hint}. To begin at ${start} now: folio reset ${prefix} ${start - step}${which} --reason WHY`;
}

/** A first number is usually meant to continue this year's old numbers, not to come back every year. */
function restartHint({ prefix, start, step, resetRule, scope }: Definition): string {
  if (resetRule === "never" || start <= step) return "";
  const which = scope === "global" ? "" : ` --${scope.replace("_", "-")} NAME`;
  return `; it restarts ${resetRule} at ${start}. To start there only once, set start to 1 and run: folio reset ${prefix} ${start - step}${which} --reason WHY`;
}
