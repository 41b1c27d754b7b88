// The entry point for code that handles prefixes, tenants and ids (../README.md).

// Prefixes, tenants and patterns

export { describeMisspelling, type MisspeltTenant, misspeltTenantMessage, misspeltTenants } from "../tenant-typos.js";
export {
  ANY,
  fileStem,
  intersect,
  isOneSequence,
  isPattern,
  localName,
  selects,
  sortKey,
  tenantOf,
  withTenant,
} from "../tenants.js";
export { CLUSTER, isPrefix, isTenant, NAME_SYNTAX, PREFIX_SYNTAX, snakeCase, TENANT_SYNTAX } from "../text.js";

// Ids of documents, and other text that callers send

export { withoutNull } from "../format/database-null.js";
export {
  comparableDocument,
  foldedDocument,
  isAttemptId,
  isUuid,
  normalForms,
  normalizedScope,
  withPlainBlanks,
} from "../state/normalize.js";
