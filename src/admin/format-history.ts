import { changeOf } from "../api/schema/setting-names.js";
import { segment } from "../client/rest/path-segment.js";
import {
  type Definition,
  type DefinitionChange,
  defaultDefinition,
  hasKnownWords,
} from "../sequence/definition/definition.js";
import { changeDefinition } from "../sequence/definition-checks/validate.js";
import { auditRecords, type Reader } from "./audit-reader.js";
import { CommandFailure } from "./errors.js";
import { exitCode } from "./exit-code.js";
import { property } from "./json.js";

/**
 * The definitions that a sequence has had, newest first, each way to write its numbers once. Their time zones are left out:
 * numbers do not show them.
 */
export async function sequenceForms(client: Reader, prefix: string): Promise<readonly Definition[]> {
  const config = await client.call({ method: "GET", path: `/config/${segment(prefix)}`, repeatability: "read" });
  const current = definitionOf(prefix, config);
  const forms = [current];
  if (current.version > 1) forms.push(...(await earlierDefinitions(client, prefix)).reverse());
  const looks = new Set<string>();
  return forms.filter((form) => {
    const { template, padding, separator, resetRule, fiscalYearStart, scope } = form;
    const look = JSON.stringify([template, padding, separator, resetRule, fiscalYearStart, scope]);
    return !looks.has(look) && looks.add(look);
  });
}

export function definitionOf(prefix: string, config: unknown): Definition {
  const version = Number(property(config, "version"));
  const definition = { ...defaultDefinition(prefix, 0), ...settingsOf(config), version };
  if (hasKnownWords(definition)) return definition;
  throw new CommandFailure(
    exitCode.conflict,
    `the node knows settings of ${prefix} that this folio does not: update it`,
  );
}

/** As the audit trail tells them. */
async function earlierDefinitions(client: Reader, prefix: string): Promise<Definition[]> {
  const definitions: Definition[] = [];
  const deletedVersions = new Set<number>();
  for await (const deleted of auditRecords(client, prefix, { kind: "deleted" })) {
    deletedVersions.add(Number(property(deleted, "version")));
  }
  let last: Definition | undefined;
  for await (const record of auditRecords(client, prefix, { kind: "configured" })) {
    const version = Number(property(record, "version"));
    const before = last !== undefined && !deletedVersions.has(version - 1) ? last : undefined;
    // A version without a configure record was created by a draw, with the defaults.
    const isFounded = version === 1 || deletedVersions.has(version - 1);
    const base = before ?? (isFounded ? undefined : { ...defaultDefinition(prefix, 0), version: version - 1 });
    if (base !== undefined && before === undefined) definitions.push(base);
    const next = changeDefinition(prefix, base, settingsOf(property(record, "change")), 0);
    if ("kind" in next) continue;
    last = { ...next, version };
    definitions.push(last);
  }
  return definitions;
}

function settingsOf(body: unknown): DefinitionChange {
  const { timeZone: _, ...settings } = changeOf(Object(body));
  return settings;
}
