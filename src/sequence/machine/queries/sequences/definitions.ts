import type { StateRow } from "../../../../raft/machine.js";
import type { Found, Query, QueryAnswer } from "../../../query.js";
import type { Sequence } from "../../../state/ledger.js";
import { selects } from "../../../tenants.js";
import { definitionRange, prefixOfKey } from "../../codec/row-keys.js";
import { decodeDefinition } from "../../codec/rows.js";
import type { Reading } from "../../reading.js";
import { wasUsed } from "../existence.js";

export function readDefinition(
  reading: Reading,
  { definition }: Sequence,
  version = definition.version,
): QueryAnswer<"definition"> {
  if (version > definition.version) return { kind: "absent" };
  const wasDeleted = version === 0 && wasUsed(reading, definition.prefix);
  if (version === definition.version) return { kind: "definition", definition, ...(wasDeleted && { wasDeleted }) };
  return { kind: "definition", definition: reading.tables.definitionVersion(definition.prefix, version) };
}

export async function listDefinitions(
  reading: Reading,
  { after, limit, start, pattern }: Query<"definitions">,
): Promise<Found<"definitions">> {
  const rows: StateRow[] = [];
  const range = { ...definitionRange(after, start, pattern), limit: limit + 1 };
  for await (const row of reading.rows(range)) {
    if ((pattern === undefined || selects(pattern, prefixOfKey(row.key))) && rows.push(row) > limit) break;
  }
  const definitions = rows.slice(0, limit).map(({ value }) => decodeDefinition(value));
  const next = rows.length > limit ? definitions.at(-1)?.prefix : undefined;
  return { kind: "definitions", definitions, next };
}
