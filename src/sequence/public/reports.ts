// The entry point for code that reads the audit trail (../README.md).

// Records and checkpoints

export {
  AUDIT_CHOICES,
  AUDIT_FIELDS,
  type AuditChoice,
  type AuditRecord,
  CLUSTER_KINDS,
  isOfCluster,
  kindsChosen,
} from "../audit-trail.js";
export { type Checkpoint, checkpointText, sealParts, sealText } from "../checkpoint-text.js";
export type { AuditValues } from "../command-kind.js";
export {
  compareMessageIds,
  type ExportedRecord,
  isDraw,
  monthText,
  positionOf,
  RESERVATION_EXPIRED,
  type SeriesName,
} from "../report/records.js";

// Figures

export { documentFilter } from "../report/document-filter.js";
export { countMissing } from "../report/import-gaps.js";
export { LISTED_MAX } from "../report/period-records.js";
