import type { Command } from "@commander-js/extra-typings";
import { type OptionsOf, optionGroup } from "./define-command.js";

export type ScopeOptions = OptionsOf<typeof addScopeOptions>;

export type AuthorOptions = OptionsOf<typeof addAuthorOptions>;

/** Adds the options that choose one of a sequence's counters. */
export const addScopeOptions = optionGroup((command: Command) =>
  command
    .option("--site <text>", "the site, if the sequence has one counter per site")
    .option("--partition <text>", "the partition, if the sequence has one counter per partition")
    .option("--document-type <text>", "the document type, if the sequence has one counter per type"),
);

/** Adds the options that say who made a change, for the audit trail. */
export const addAuthorOptions = optionGroup((command: Command) =>
  command
    .option("--client-id <text>", "the client id to record in the audit trail")
    .option("--generated-by <text>", "the user name to record in the audit trail")
    .option("--correlation-id <text>", "your transaction's id, for the audit trail"),
);

export function scopeFields({ site, partition, documentType }: ScopeOptions) {
  return { site, partition, document_type: documentType };
}

export function authorFields({ clientId, generatedBy, correlationId }: AuthorOptions) {
  return { client_id: clientId, generated_by: generatedBy, correlation_id: correlationId };
}
