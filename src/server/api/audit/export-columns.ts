/** The columns of the audit trail in a spreadsheet. Callers read them by position, so new ones go last. */
// biome-ignore format: several to a line
export const AUDIT_COLUMNS: readonly string[] = [
  "time", "kind", "prefix", "first_full_number", "last_full_number", "count", "document_ref", "reason",
  "principal", "client_id", "generated_by", "correlation_id", "request_id", "message_id",
  "period", "epoch", "scope_key", "site", "partition", "document_type", "ranges", "reused", "skipped", "step",
  "document_date", "idempotency_key", "old_value", "new_value", "force", "version", "change", "issued", "late",
  "limit_ms", "drawn", "reservation", "mode", "first_day", "last_day", "hard_until", "action", "name", "node_id",
  "address", "old_document_date", "not_granted", "expired", "unused", "last_numbers", "is_void",
  "gap", "undone",
];
