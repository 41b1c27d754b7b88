import type { Command } from "commander";

export interface ScopeOptions {
  readonly site?: string;
  readonly partition?: string;
  readonly documentType?: string;
}

/** Adds the options that choose one of a sequence's counters. */
export function addScopeOptions(command: Command): Command {
  return command
    .option("--site <text>", "the site, if the sequence has a counter for each")
    .option("--partition <text>", "the partition, if the sequence has a counter for each")
    .option("--document-type <text>", "the document type, if the sequence has a counter for each");
}
