import { AUDIT_FIELDS } from "../../sequence/audit-trail.js";
import { snakeCase } from "../schema/problem.js";

const FIRST = ["time", "kind", "prefix", "first_full_number", "last_full_number", "count", "document_ref", "reason"];
const AUTHORS = ["principal", "client_id", "generated_by", "correlation_id", "request_id", "message_id"];
const details = Object.keys(AUDIT_FIELDS).map(snakeCase);

/** The columns of the audit trail in a spreadsheet. */
export const AUDIT_COLUMNS: readonly string[] = [...new Set([...FIRST, ...AUTHORS, ...details])].filter(
  (name) => name !== "remaining" && name !== "filled",
);
