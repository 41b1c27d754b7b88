import type { AuditRecord } from "../../audit-trail.js";
import { EMPTY_SCOPE } from "../../definition/template/template.js";
import type { AuditFilter } from "../../query.js";
import { EQUAL_TEXT_LEVEL, normalForms, normalizedDocument } from "../../state/normalize.js";
import { scopeValuesOf } from "../../state/series-identity.js";

/** Compiles a filter into a test for records. */
export function recordTest(filter: AuditFilter): (record: AuditRecord) => boolean {
  const { kinds, from = 0, to = Number.POSITIVE_INFINITY, clientId, generatedBy, correlationId } = filter;
  const document = filter.documentRef === undefined ? undefined : equalText(filter.documentRef);
  const site = filter.site === undefined ? undefined : equalText(filter.site);
  return (record) =>
    record.time >= from &&
    record.time < to &&
    (kinds === undefined || kinds.includes(record.kind)) &&
    (clientId === undefined || record.clientId === clientId) &&
    (generatedBy === undefined || record.generatedBy === generatedBy) &&
    (correlationId === undefined || record.correlationId === correlationId) &&
    (document === undefined || (record.documentRef !== undefined && equalText(record.documentRef) === document)) &&
    (site === undefined || siteOf(record) === site);
}

/** undefined if the record is about no particular site. */
function siteOf({ site, scopeKey = "" }: AuditRecord): string | undefined {
  if (site !== undefined) return equalText(site);
  const chosen = scopeValuesOf("site", scopeKey);
  return chosen === undefined ? undefined : equalText(chosen.site);
}

/** Normalizes a document or site, so that spellings that look equal compare equal. */
function equalText(documentRef: string): string {
  return normalizedDocument({ documentRef, ...normalForms(EMPTY_SCOPE, documentRef) }, EQUAL_TEXT_LEVEL);
}
