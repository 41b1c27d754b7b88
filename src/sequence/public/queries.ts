// The entry point for code that reads a node's state (../README.md).

// Every function that these files export is a query, so a new one needs no line here.

export * from "../machine/queries/audit/checkpoints.js";
export * from "../machine/queries/audit/events.js";
export * from "../machine/queries/audit/records.js";
export * from "../machine/queries/dry-runs/dry-runs.js";
export * from "../machine/queries/dry-runs/portal-check.js";
export * from "../machine/queries/dry-runs/text-checks.js";
export * from "../machine/queries/gaps/gap-scan.js";
export * from "../machine/queries/gaps/gap-search.js";
export * from "../machine/queries/gaps/validation.js";
export * from "../machine/queries/numbers/documents.js";
export * from "../machine/queries/numbers/future-date.js";
export * from "../machine/queries/numbers/numbers.js";
export * from "../machine/queries/numbers/retries.js";
export * from "../machine/queries/periods/period-report.js";
export * from "../machine/queries/periods/periods.js";
export * from "../machine/queries/sequences/counters.js";
export * from "../machine/queries/sequences/definitions.js";
export * from "../machine/queries/sequences/overlaps.js";
export * from "../machine/queries/sequences/paused.js";
export * from "../machine/queries/sequences/pending-skips.js";
export * from "../machine/queries/sequences/status.js";
export * from "../machine/queries/sequences/tenants-and-keys.js";
export * from "../machine/queries/sequences/unfinished-imports.js";

// What queries take and return

export type { AuditFilter, EventRecord, FormattedNumber } from "../audit-trail.js";
export type { ConfigureDryRun } from "../change-advice.js";
export type { ChainHead } from "../checkpoint-text.js";
export type { DocumentOwner, FoundNumber } from "../found-number.js";
export type { ExportPage, ExportSelection } from "../machine/audit/export.js";
export type { EventSearch, RecordSearch } from "../machine/audit/reader.js";
export { type Absent, isAbsent, type OrShared } from "../machine/queries/existence.js";
export type { Gap } from "../machine/queries/gaps/gap.js";
export type { GapCursor, GapPosition, GapSearch } from "../machine/queries/gaps/gap-page.js";
export type { Query } from "../machine/queries/queries.js";
export type { UpcomingLimits } from "../machine/queries/sequences/stop-scan.js";
