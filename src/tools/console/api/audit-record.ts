import type { AuditEntry } from "../../api-calls/responses.js";
import { callerName, fieldLabel, pluralize, span } from "../format.js";

const KEY_ACTIONS: Readonly<Record<string, string>> = {
  make: "created",
  rotate: "replaced",
  change: "changed",
  end: "revoked",
};
/** A membership change is recorded when it starts, and may still fail. */
const MEMBER_ACTIONS: Readonly<Record<string, string>> = {
  add: "was asked to join",
  promote: "was asked to become a voter",
  remove: "was asked to leave",
  retire: "was asked to leave permanently",
  transfer: "was asked to become the leader",
  replace: "stopped responding and is being replaced by a node with the same id",
  expire: "stopped responding and is being removed",
};
const CLOSED: Readonly<Record<string, string>> = {
  soft: "closed for everyone but administrators",
  hard: "closed permanently",
  open: "reopened",
};

/** Describes what happened, as a phrase that follows the affected numbers. */
export function describeAction(record: AuditEntry): string {
  const { kind, action = "", name, node_id: node, first_day: from, last_day: to, mode = "" } = record;
  switch (kind) {
    case "voided":
      return "voided";
    case "takenOver":
      return record.count === 0 ? `had an import up to ${record.last_numbers} started` : "imported from another system";
    case "importGivenUp":
      return `had its import up to ${record.last_numbers} given up`;
    case "reserved":
      return `reserved for ${span((record.limit_ms ?? 0) / 1000)}`;
    case "reset":
      return `counter moved from ${record.oldLabel ?? record.old_value} to ${record.newLabel ?? record.new_value}`;
    case "configured":
      return settingsChanged(record);
    case "periodClosed":
      return `${from === to ? from : `${from} to ${to}`} ${CLOSED[mode] ?? mode}`;
    case "dateCorrected":
      return `redated from ${record.old_document_date} to ${record.document_date}`;
    case "keyChanged":
      return `key of ${name} ${KEY_ACTIONS[action] ?? action}`;
    case "memberChanged":
      if (action === "dismiss")
        return "an older cluster was marked as obsolete, and this cluster resumed issuing numbers";
      return `node ${node} ${MEMBER_ACTIONS[action] ?? action}`;
    case "tenantChanged":
      return `tenant ${name} ${action === "suspend" ? "suspended" : "resumed"}`;
    case "commandFailed":
      return `${action} failed because of a bug and had no effect`;
    case "restoreNoted":
      return "cluster restored";
    case "skippingEnded":
      return "the pause after the restore ended";
    case "sequenceResumed":
      return record.count
        ? `resumed after a restore; each counter skips up to ${record.count}`
        : "resumed after a restore";
    case "settingsChanged":
      return "cluster settings changed";
    case "clockSetBack":
      return "clock set back";
    default:
      return fieldLabel(kind);
  }
}

function settingsChanged({ change = {}, version }: AuditEntry): string {
  if (version === 1) return "created";
  const names = Object.keys(change).map(fieldLabel);
  return names.length === 0 ? "saved without changes" : `settings changed: ${names.join(", ")}`;
}

/** Names the affected numbers: in full if the record has them, otherwise by their counters. */
export function describeNumbers({
  gap,
  ranges = gap ? [gap] : [],
  period = "",
  count = 0,
  ...record
}: AuditEntry): string {
  const { first_full_number: first, last_full_number: last = first } = record;
  const size = count > 1 ? ` (${pluralize(count, "number")})` : "";
  if (first !== undefined) return last === first ? first : `${first} to ${last}${size}`;
  const counters = ranges.map(({ first_counter: from, last_counter: to }) => (from === to ? from : `${from} to ${to}`));
  if (counters.length === 0) return "";
  return `no. ${counters.join(", ")}${period === "" ? "" : ` of ${period}`}`;
}

/** Describes a record in one sentence: what happened, who did it, for which document, and why. */
export function recordText(record: AuditEntry): string {
  const { prefix, document_ref: document = "", reason = "" } = record;
  const subject = describeNumbers(record) || prefix;
  const done = `${subject} ${describeAction(record)} by ${callerName(record)}`.trimStart();
  return `${done}${document === "" ? "" : ` for ${document}`}${reason === "" ? "" : `: ${reason}`}`;
}
