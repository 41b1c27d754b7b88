// Scripts and spreadsheets read columns by position, so only ever append to the lists in CSV_COLUMNS. Don't derive one
// from an object's keys. Don't add to FIRST_SETTINGS either: that would shift the columns that follow it.

const FIRST_SETTINGS = [
  ...["format_template", "padding_length", "separator", "start", "step", "maximum", "reset_rule", "time_zone"],
  ...["fiscal_year_start", "fiscal_year_start_day", "scope", "gap_policy", "profile", "is_active", "description"],
  ...["any_date", "days_ahead", "days_back", "chronological", "valid_from", "valid_until", "suppressed_seconds"],
  ...["series_code", "document_required", "per_tenant"],
];

/** The CSV columns of the commands that print one response, and of `config list`. */
export const CSV_COLUMNS = {
  drawn: [
    ...["full_number", "counter", "prefix", "period", "generated_at", "message_id"],
    ...["created", "remaining", "replayed", "document_date"],
  ],
  reserved: [
    ...["reservation_id", "prefix", "binding", "count", "counter", "full_number", "period", "expires_at"],
    ...["created", "replayed"],
  ],
  settled: ["state", "prefix", "period", "count", "counter", "full_number", "replayed", "note"],
  status: [
    ...["prefix", "current_counter", "next_counter", "next_full_number", "period", "total_generated", "released"],
    ...["reserved", "remaining", "is_active", "last_generated", "version", "cluster_healthy", "served_by", "leader_id"],
    ...["applied_index", "lag", "redis_healthy", "queue_healthy", "database_healthy", "last_audit_counter"],
    ...["refusal", "refusal_code", "unfinished_imports"],
  ],
  definition: [
    ...["prefix", ...FIRST_SETTINGS, "version", "explicit", "created_at", "updated_at", "message", "warning"],
    ...["tenant_required", "ranges", "start_text", "maximum_text", "next_full_number", "notice"],
  ],
  definitions: ["prefix", ...FIRST_SETTINGS, "version", "created_at", "updated_at", "tenant_required", "ranges"],
  deleted: ["message", "version", "issued"],
  tenantAdded: ["tenant", "created", "existing", "restarted"],
  suspension: ["tenant", "suspended", "changed", "warning"],
  reset: ["success", "message", "old_value", "new_value", "reset_id", "next_full_number"],
  skippingEnded: ["message", "was_skipping"],
  importGivenUp: ["message", "message_id", "warning"],
  closing: ["message", "period", "mode", "first_day", "last_day"],
  correctedDate: ["full_number", "old_document_date", "document_date", "changed", "warnings"],
  key: ["name", "role", "prefixes", "sites", "calls_per_minute", "key", "warning"],
  settingsChanged: ["message", "auto_create", "idempotency_keys_max"],
  clock: ["message", "previous_time", "time"],
  backup: [
    ...["file", "server", "cluster_id", "node_id", "index", "term", "time", "version", "rows", "bytes"],
    ...["may_be_stale", "removed"],
  ],
  bundle: ["file", "bytes", "nodes"],
  demo: ["name", "steps", "sequences", "success", "summary", "timestamp"],
} as const;
