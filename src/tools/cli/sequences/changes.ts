import { Option } from "@commander-js/extra-typings";
import type { Api } from "../../api-calls/calls.js";
import { CommandFailure } from "../../api-calls/errors.js";
import { exitCode } from "../../api-calls/exit-code.js";
import type { Planned } from "../../api-calls/responses.js";
import { continuationAdvice } from "../../lists/deleted.js";
import { abridge } from "../../lists/spreadsheet/rows.js";
import { connect } from "../base/connection.js";
import type { ManyOptions } from "../base/many-sequences.js";
import { requireConsent } from "../base/prompt.js";

// How `config set` and `apply` preview, confirm and make a change of a definition.

export interface ChangeOptions extends ManyOptions {
  readonly updateCopies?: true;
  readonly keepProtections?: true;
  readonly clientId?: string;
}

export interface Change {
  readonly prefix: string;
  /** By their REST names. */
  readonly settings: object;
}

/** Asks the cluster which changes these settings would make. It writes nothing. */
export async function planFor(client: Api, changes: readonly Change[]): Promise<readonly Planned[]> {
  if (changes.length === 0) return [];
  const request = { sequences: changes.map(({ prefix, settings }) => ({ prefix, ...settings })) };
  return (await client.call("planSequences", request, { repeatability: "read" })).sequences;
}

/** What the user should know before a planned change is made. */
export async function planWarnings(client: Api, planned: Planned): Promise<readonly string[]> {
  const { prefix, warning, note } = planned;
  const advice = planned.repeats_numbers ? `. ${await continuationAdvice(client, prefix)}` : "";
  return [...(warning ? [warning + advice] : []), ...(note ? [`${prefix}: ${note}`] : [])];
}

/** The question to ask before a change that can repeat numbers or leave gaps; undefined for any other. */
export function questionFor(planned: Planned): string | undefined {
  if (planned.repeats_numbers) return "Start over, and repeat numbers?";
  if (planned.creates_gaps) return "Add it anyway?";
  return planned.removed_protections?.length ? "Remove this protection?" : undefined;
}

export function keepProtectionsOption() {
  const description =
    "change nothing and exit with 4 if a protection would be removed: a start, ranges, an inactive or deleted sequence, or the overlap check";
  return new Option("--keep-protections", description);
}

/** Enforces --keep-protections for a whole plan, before its first change. @throws CommandFailure */
export function checkProtections(plan: readonly Planned[], { keepProtections }: ChangeOptions): void {
  if (!keepProtections) return;
  const changing = plan.filter(({ outcome }) => outcome === "created" || outcome === "changed");
  const problems = changing.flatMap(({ prefix, repeats_numbers: isRestart, removed_protections: removed = [] }) => {
    return isRestart ? `${prefix} was deleted by force` : removed.map(({ message }) => message);
  });
  if (problems.length === 0) return;
  const message = `nothing was changed, because of --keep-protections: ${abridge([...new Set(problems)])}`;
  throw new CommandFailure(exitCode.conflict, message);
}

/** Follows the plan's warnings. @throws CommandFailure if declined */
export async function confirmPlan(plan: readonly Planned[]): Promise<void> {
  for (const question of new Set(plan.map(questionFor))) {
    if (question !== undefined) await requireConsent(question);
  }
}

/** @param version fail unless the definition still has this version; 0 if it must not exist */
export function makeChange({ prefix, settings }: Change, version: number | undefined, options: ChangeOptions) {
  const condition = version === 0 ? { "if-none-match": "*" } : { "if-match": `"${version}"` };
  const headers = version === undefined ? {} : condition;
  return connect(options).call("setDefinition", { ...settings, prefix, client_id: options.clientId }, { headers });
}
