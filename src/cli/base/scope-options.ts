import type { Command } from "commander";

export interface ScopeOptions {
  readonly site?: string;
  readonly partition?: string;
  readonly documentType?: string;
}

export interface AuthorOptions {
  readonly clientId?: string;
  readonly generatedBy?: string;
  readonly correlationId?: string;
}

/** Adds the options that choose one of a sequence's counters. */
export function addScopeOptions(command: Command): Command {
  return command
    .option("--site <text>", "the site, if the sequence has one counter per site")
    .option("--partition <text>", "the partition, if the sequence has one counter per partition")
    .option("--document-type <text>", "the document type, if the sequence has one counter per type");
}

export function scopeFields({ site, partition, documentType }: ScopeOptions) {
  return { site, partition, document_type: documentType };
}

export function authorFields({ clientId, generatedBy, correlationId }: AuthorOptions) {
  return { client_id: clientId, generated_by: generatedBy, correlation_id: correlationId };
}
