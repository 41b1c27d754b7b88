import type { Definition } from "../../definition/definition.js";
import { tenantCopy, unusedCopy } from "../../definition-checks/validate.js";
import type { Sequence } from "../../state/ledger.js";
import { DEFAULT_SETTINGS } from "../../state/settings.js";
import { localName } from "../../tenants.js";
import type { Reading } from "../reading.js";

/** There is no such sequence. */
export interface Absent {
  readonly kind: "absent";
  /** The sequence was deleted; absent if the prefix was never used. */
  readonly wasDeleted?: boolean;
  /** true: a draw won't create it, so it has to be defined. */
  readonly needsDefinition?: true;
  /** The definition that the tenant would get. */
  readonly copy?: Definition;
  /** With `copy`: the version of the per-tenant definition. */
  readonly sharedVersion?: number;
}

export interface OrShared {
  /** If a tenant doesn't have the sequence yet, answer as its copy of the per-tenant definition would, with version 0. */
  readonly orShared?: boolean | undefined;
}

export function isAbsent(answer: unknown): answer is Absent {
  return typeof answer === "object" && answer !== null && "kind" in answer && answer.kind === "absent";
}

/** The sequence that a query is about. If there is none, the query answers with the `Absent`. */
export function sequenceOf(reading: Reading, prefix: string, { orShared }: OrShared = {}): Sequence | Absent {
  const sequence = reading.tables.sequence(prefix) ?? (orShared === true ? unsavedCopy(reading, prefix) : undefined);
  return sequence ?? absent(reading, prefix);
}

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
export function unsavedCopy(reading: Reading, prefix: string): Sequence | undefined {
  const copy = unusedCopy(reading.tables, prefix, { index: 0, time: reading.now });
  return copy && { ...copy, definition: { ...copy.definition, version: 0 } };
}
