import { createInterface } from "node:readline";
import { CommandFailure } from "../../api-calls/errors.js";
import { exitCode } from "../../api-calls/exit-code.js";

/** Whether a person is at the terminal. Scripts, pipes and `$(folio …)` are never prompted. */
export function isInteractive(): boolean {
  return process.stdin.isTTY === true && process.stdout.isTTY === true;
}

/** Whether a question would get an answer. A terminal that was read to its end, as by `folio apply -`, gives none. */
export function canAsk(): boolean {
  return isInteractive() && !process.stdin.readableEnded;
}

/** @returns the line that was typed; "" after Ctrl-D */
export async function ask(question: string): Promise<string> {
  process.stderr.write(question);
  const lines = createInterface({ input: process.stdin });
  try {
    for await (const line of lines) return line.trim();
    return "";
  } finally {
    lines.close();
  }
}

/** @throws CommandFailure with `otherwise` as its message, unless the answer is yes */
export async function requireYes(question: string, otherwise: string): Promise<void> {
  if (!/^y(es)?$/i.test(await ask(`${question} [y/N] `))) throw new CommandFailure(exitCode.usage, otherwise);
}

/**
 * For a risky step without --yes: a terminal asks, and a script stops.
 * @throws CommandFailure unless the answer is yes
 */
export async function requireConsent(question: string, otherwise = "nothing was changed"): Promise<void> {
  if (canAsk()) return requireYes(question, otherwise);
  throw new CommandFailure(exitCode.usage, "nothing was changed: pass --yes to confirm when not running in a terminal");
}
