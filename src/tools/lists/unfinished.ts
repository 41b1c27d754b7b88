import { folioCommand } from "../../lib/shell-word.js";
import { errorText } from "../../lib/thrown.js";
import type { Api } from "../api-calls/calls.js";
import { errorCode, FORBIDDEN } from "../api-calls/errors.js";
import type { Body, Request } from "../api-calls/responses.js";

/** Messages about imports that stopped before the end of their list. The command line and the console share them. */

/**
 * An import that stopped before the end of its list. Its series' next draw jumps past the list's last number, so that
 * no old number is repeated. `skipped` is true once that has happened.
 */
export type UnfinishedImport = Body<"listUnfinishedImports">["imports"][number];

const SHOWN_MAX = 10;

export async function readUnfinished(
  client: Api,
  request: Request<"listUnfinishedImports">,
): Promise<readonly UnfinishedImport[]> {
  return (await client.call("listUnfinishedImports", request)).imports;
}

/**
 * For example: "an import up to INV2025-0500 is unfinished (started by admin on 2026-11-20), so that counter's next
 * draw skips past this number".
 */
export function describeUnfinished(end: UnfinishedImport): string {
  const { last_full_number: number, noted_by: principal, noted_at: time, skipped } = end;
  const started = time === "" ? "" : ` (started by ${principal} on ${time.slice(0, "YYYY-MM-DD".length)})`;
  const effect = skipped ? "and its missing numbers are a gap" : "so that counter's next draw skips past this number";
  return `an import up to ${number} is unfinished${started}, ${effect}`;
}

/**
 * The advice for an unfinished import. The command comes last, so that the user can copy it without any punctuation.
 */
export function unfinishedRemedy({ prefix, last_full_number: number, skipped }: UnfinishedImport): string {
  const finish = "run that import again with its whole list";
  if (skipped) return finish;
  const command = folioCommand("give-up-import", [prefix, number], "--reason TEXT");
  return `${finish}. If that number is a mistake, give it up afterwards: ${command}`;
}

export function unfinishedLines(imports: readonly UnfinishedImport[]): readonly string[] {
  const lines = imports
    .slice(0, SHOWN_MAX)
    .map((end) => `Warning: ${describeUnfinished(end)}. First ${unfinishedRemedy(end)}`);
  const rest = imports.length - lines.length;
  return rest === 0 ? lines : [...lines, `… and ${rest} more unfinished imports: see folio status -o json`];
}

/** Warns of a period's unfinished imports. It must not prevent the close, so a failure becomes a warning too. */
export async function checkUnfinished(client: Api, prefix: string, period: string) {
  try {
    const imports = await readUnfinished(client, { prefix, period });
    const effect = "Once the period is closed permanently, its missing numbers can never be imported.";
    const warnings = imports.length === 0 ? [] : [...unfinishedLines(imports), effect];
    return { warnings, hasOpenEnd: imports.some(({ skipped }) => !skipped) };
  } catch (error) {
    // The close itself reports a wrong prefix, period or key.
    const isReported = ["NOT_FOUND", "VALIDATION_ERROR", ...FORBIDDEN].includes(errorCode(error));
    const failure = `The period couldn't be checked for unfinished imports: ${errorText(error)}`;
    return { warnings: isReported ? [] : [failure], hasOpenEnd: false };
  }
}
