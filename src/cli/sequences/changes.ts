import type { Api } from "../../api-calls/calls.js";
import type { Planned } from "../../api-calls/responses.js";
import { continuationAdvice } from "../../imports/deleted.js";
import { connect } from "../base/connection.js";
import type { ManyOptions } from "../base/many-sequences.js";
import { requireYes } from "../base/prompt.js";

// How `config set` and `apply` preview, confirm and make a change of a definition.

export interface ChangeOptions extends ManyOptions {
  readonly updateCopies?: true;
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

/** The question to ask before a change that can't be undone; undefined for any other. */
export function questionFor(planned: Planned): string | undefined {
  if (planned.repeats_numbers) return "Start over, and repeat numbers?";
  return planned.creates_gaps ? "Add it anyway?" : undefined;
}

/** Follows the plan's warnings. @throws CommandFailure if declined */
export async function confirmPlan(plan: readonly Planned[]): Promise<void> {
  for (const question of new Set(plan.map(questionFor))) {
    if (question !== undefined) await requireYes(question, "nothing was changed");
  }
}

/** @param version fail unless the definition still has this version; 0 if it must not exist */
export function makeChange({ prefix, settings }: Change, version: number | undefined, options: ChangeOptions) {
  const condition = version === 0 ? { "if-none-match": "*" } : { "if-match": `"${version}"` };
  const headers = version === undefined ? {} : condition;
  return connect(options).call("setDefinition", { ...settings, prefix, client_id: options.clientId }, { headers });
}
