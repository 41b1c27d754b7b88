import type { AuditRecord } from "../../../audit-trail.js";
import { isPattern } from "../../../tenants.js";
import { type ExportPage, type ExportSelection, readExportPage } from "../../audit/export.js";
import { type RecordSearch, readJournalPage } from "../../audit/reader.js";
import type { Reading } from "../../reading.js";
import { type Absent, absent, wasUsed } from "../existence.js";
import type { Caches } from "../queries.js";

export interface RecordPage {
  readonly records: readonly AuditRecord[];
  readonly next: string | undefined;
}

/** A page of the audit trail, even of a deleted sequence. */
export async function listRecords(
  reading: Reading,
  search: RecordSearch,
  caches: Caches,
): Promise<RecordPage | Absent> {
  const { prefix } = search;
  if (prefix !== undefined && !isPattern(prefix) && !wasUsed(reading, prefix)) return absent(reading, prefix);
  const { records, next } = await readJournalPage(reading, caches, { ...search, kind: "audit" });
  return { records, next };
}
listRecords.isLong = () => true;

/** A page of a sequence's records with their chain hashes, oldest first. */
export async function exportRecords(reading: Reading, selection: ExportSelection): Promise<ExportPage | Absent> {
  return wasUsed(reading, selection.prefix) ? readExportPage(reading, selection) : absent(reading, selection.prefix);
}
exportRecords.isLong = () => true;
