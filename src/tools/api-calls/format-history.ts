import { propertiesOf } from "../../lib/properties.js";
import {
  changeDefinition,
  type Definition,
  type DefinitionChange,
  defaultDefinition,
  hasKnownWords,
} from "../../sequence/public/definitions.js";
import { readNotation, readTemplate } from "../../sequence/public/formats.js";
import { tenantOf } from "../../sequence/public/names.js";
import { isRefused } from "../../sequence/public/requests.js";
import { toSettingChange } from "../../server/public/api.js";
import type { Api } from "./calls.js";
import { CommandFailure } from "./errors.js";
import { exitCode } from "./exit-code.js";
import { items } from "./pages.js";
import type { Body } from "./responses.js";

export interface SequenceFormats {
  /**
   * One definition for each format that the sequence has had, newest first. Their time zones are omitted, because
   * parsing a number doesn't need them.
   */
  readonly formats: readonly [Definition, ...Definition[]];
  readonly timeZone: string;
  /** Some version of the definition reuses released numbers. */
  readonly mayHaveReused?: boolean;
}

/** The definition that an import or a reset uses. A tenant's sequence that doesn't exist yet has the shared one. */
export function readConfig(client: Api, prefix: string): Promise<Body<"getDefinition">> {
  return client.call("getDefinition", { prefix, or_shared: true });
}

export async function readFormats(client: Api, prefix: string): Promise<SequenceFormats> {
  const config = await client.call("getDefinition", { prefix });
  const current = parseDefinition(prefix, config);
  const readEarlier = tenantOf(prefix) === "" ? earlierDefinitions : earlierVersions;
  const earlier = current.version > 1 ? (await readEarlier(client, prefix, current.version)).reverse() : [];
  // Keep an earlier definition if its format is different, or if its maximum was higher: a sequence that was deleted
  // and created again may have issued numbers above today's maximum.
  const maxima = new Map([[formatKey(current), current.maximum]]);
  const distinct = earlier.filter((definition) => {
    const key = formatKey(definition);
    return definition.maximum > (maxima.get(key) ?? -1) && maxima.set(key, definition.maximum);
  });
  const mayHaveReused = [current, ...earlier].some(({ gapPolicy }) => gapPolicy === "reuse");
  return { formats: [current, ...distinct], timeZone: config.time_zone, mayHaveReused };
}

export function formatKey({ template, padding, separator, resetRule, fiscalYearStart, scope }: Definition): string {
  return JSON.stringify([template, padding, separator, resetRule, fiscalYearStart, scope]);
}

export function parseDefinition(prefix: string, config: Body<"getDefinition">): Definition {
  const { version } = config;
  const definition = { ...defaultDefinition(prefix, 0), ...settingsOf(config), version };
  // A newer node may use a value that this version doesn't know, such as a new reset rule or token.
  if (hasKnownWords(definition) && !("problem" in readTemplate(definition))) return definition;
  throw tooNew(prefix);
}

function tooNew(prefix: string): CommandFailure {
  return new CommandFailure(
    exitCode.conflict,
    `${prefix} uses settings that this version of folio doesn't support: upgrade the CLI`,
  );
}

/**
 * Fetches the earlier definitions of a tenant's sequence, oldest first. They can't be rebuilt from the audit trail,
 * which lacks the settings that the sequence first copied from the shared definition. So each version is requested by
 * its number.
 */
async function earlierVersions(client: Api, prefix: string, current: number): Promise<Definition[]> {
  const definitions: Definition[] = [];
  for (let version = 1; version < current; version++) {
    definitions.push(parseDefinition(prefix, await client.call("getDefinition", { prefix, version })));
  }
  return definitions;
}

/** Rebuilds the sequence's definitions from its audit trail, oldest first. */
async function earlierDefinitions(client: Api, prefix: string): Promise<Definition[]> {
  const definitions: Definition[] = [];
  const deletedVersions = new Set<number>();
  for await (const deleted of items(client, "listRecords", { prefix, kind: "deleted" })) {
    deletedVersions.add(deleted.version ?? 0);
  }
  for await (const record of items(client, "listRecords", { prefix, kind: "configured" })) {
    const { version = 0 } = record;
    const lastVersion = definitions.at(-1)?.version ?? 0;
    if (version <= lastVersion) continue;
    // A version without a configure record was created by a draw, with the defaults.
    if (lastVersion < version - 1) definitions.push({ ...defaultDefinition(prefix, 0), version: version - 1 });
    const base = deletedVersions.has(version - 1) ? undefined : definitions.at(-1);
    const change = settingsOf(record.change);
    if (change.template && "problem" in readNotation(change.template, prefix)) throw tooNew(prefix);
    const next = changeDefinition(prefix, base, change, 0);
    // An older version may have accepted a change that is invalid today.
    definitions.push({ ...(isRefused(next) ? (base ?? defaultDefinition(prefix, 0)) : next), version });
  }
  return definitions;
}

function settingsOf(body: unknown): DefinitionChange {
  const { timeZone: _, ...settings } = toSettingChange(propertiesOf(body));
  return settings;
}
