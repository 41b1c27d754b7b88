import type { StateRow } from "../../../../raft/machine.js";
import type { Definition } from "../../../definition/definition.js";
import { selects } from "../../../tenants.js";
import { definitionRange, prefixOfKey } from "../../codec/row-keys.js";
import { decodeDefinition } from "../../codec/rows.js";
import type { Reading } from "../../reading.js";
import { type Absent, isAbsent, type OrShared, sequenceOf, wasUsed } from "../existence.js";

export interface FoundDefinition {
  readonly definition: Definition;
  /** The definition is an unused copy, and the tenant's earlier sequence was deleted. */
  readonly wasDeleted?: true;
}

/** The definition in force, or an earlier version. */
export function readDefinition(
  reading: Reading,
  fields: OrShared & { prefix: string; version?: number | undefined },
): FoundDefinition | Absent {
  const sequence = sequenceOf(reading, fields.prefix, fields);
  if (isAbsent(sequence)) return sequence;
  const { definition } = sequence;
  const { version = definition.version } = fields;
  if (version > definition.version) return { kind: "absent" };
  const wasDeleted = version === 0 && wasUsed(reading, definition.prefix);
  if (version === definition.version) return { definition, ...(wasDeleted && { wasDeleted }) };
  return { definition: reading.tables.definitionVersion(definition.prefix, version) };
}

export interface DefinitionListing {
  /** Start after this prefix, which is the previous page's `next`; "" starts at the first. */
  readonly after: string;
  readonly limit: number;
  /** Only prefixes that start with this text. */
  readonly start?: string;
  /** Only the sequences that this selects (tenants.ts). */
  readonly pattern?: string | undefined;
}

export interface DefinitionPage {
  readonly definitions: readonly Definition[];
  readonly next: string | undefined;
}

/** A page of definitions by prefix, ascending; those of tenants come last. */
export async function listDefinitions(
  reading: Reading,
  { after, limit, start, pattern }: DefinitionListing,
): Promise<DefinitionPage> {
  const rows: StateRow[] = [];
  const range = { ...definitionRange(after, start, pattern), limit: limit + 1 };
  for await (const row of reading.rows(range)) {
    if ((pattern === undefined || selects(pattern, prefixOfKey(row.key))) && rows.push(row) > limit) break;
  }
  const definitions = rows.slice(0, limit).map(({ value }) => decodeDefinition(value));
  const next = rows.length > limit ? definitions.at(-1)?.prefix : undefined;
  return { definitions, next };
}
