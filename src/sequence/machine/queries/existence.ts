import { tenantCopy, unusedCopy } from "../../definition-checks/validate.js";
import type { Query } from "../../query.js";
import type { Absent } from "../../query-kind.js";
import type { Sequence } from "../../state/ledger.js";
import { DEFAULT_SETTINGS } from "../../state/settings.js";
import { localName } from "../../tenants.js";
import type { Reading } from "../reading.js";

export function exists(reading: Reading, prefix: string): boolean {
  return reading.tables.sequence(prefix) !== undefined;
}

export function wasUsed(reading: Reading, prefix: string): boolean {
  return exists(reading, prefix) || reading.tables.formerSequence(prefix) !== undefined;
}

/** The answer for a sequence that doesn't exist. It says whether one was deleted, and what a draw would create. */
export function absent(reading: Reading, prefix: string): Absent {
  const copy = tenantCopy(reading.tables, prefix, reading.now);
  const former = reading.tables.formerSequence(prefix);
  const sharedVersion = reading.tables.sequence(localName(prefix))?.definition.version ?? 0;
  const { autoCreate } = reading.tables.settings() ?? DEFAULT_SETTINGS;
  return {
    kind: "absent",
    ...(former && { wasDeleted: true }),
    ...(autoCreate || copy !== undefined ? {} : { needsDefinition: true }),
    ...(copy && { copy: { ...copy, version: (former?.version ?? 0) + 1 }, sharedVersion }),
  };
}

/** An unsaved copy of the shared definition, for previews and dry runs before a tenant has the sequence. */
export function unsavedCopy(reading: Reading, query: Query, prefix: string): Sequence | undefined {
  const { kind } = query;
  const isDryRun = kind === "preview" || kind === "importDryRun" || kind === "otherText";
  if (!isDryRun && !("orShared" in query && query.orShared === true)) return undefined;
  // Closing a period doesn't recreate a deleted sequence, so the queries that prepare a close mustn't find one
  // either.
  if ((kind === "period" || kind === "periodReport") && wasUsed(reading, prefix)) return undefined;
  const copy = unusedCopy(reading.tables, prefix, { index: 0, time: reading.now });
  return copy && { ...copy, definition: { ...copy.definition, version: 0 } };
}
