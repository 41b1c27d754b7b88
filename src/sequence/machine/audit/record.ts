import { invariant } from "../../../lib/assert.js";
import type { JournaledCommand } from "../../../raft/machine.js";
import type { CommandPlace } from "../../apply-context.js";
import type { AuditEntry } from "../../audit-line.js";
import { type AuditKind, type AuditRecord, isOfCluster } from "../../audit-trail.js";
import { type Command, kindNamed } from "../../command.js";
import type { History, ResultMessage } from "../../command-kind.js";
import { messageIdOf } from "../../state/idempotency-record.js";
import { CLUSTER } from "../../text.js";
import { decodeCommand } from "../codec/commands.js";
import { decodeResult } from "../codec/results.js";

/**
 * Builds the audit record of a journalled command. Rejections, retries and changes without effect have none.
 * @param kinds skips most of the work for other kinds; undefined: all kinds that concern a sequence
 */
export function auditRecord(
  { ordinal, payload, record }: JournaledCommand,
  { index, time }: { readonly index: number; readonly time: number },
  history: History,
  kinds?: readonly AuditKind[],
): AuditRecord | undefined {
  const result = decodeResult(record);
  // The result may be of a kind that is not audited, such as "refused". `auditEntryOf` drops those.
  const kind = result.$case as AuditKind;
  if (kinds === undefined ? isOfCluster(kind) : !kinds.includes(kind)) return undefined;
  const audited = auditEntryOf(decodeCommand(payload), result, { index, ordinal, time }, history);
  return audited && toAuditRecord(audited, time);
}

export function toAuditRecord({ messageId, kind, prefix, provenance, fields }: AuditEntry, time: number): AuditRecord {
  const built: AuditRecord & Record<string, unknown> = { messageId, time, prefix, ...provenance, kind };
  // A scan builds a record for every entry, and this loop is several times faster than `Object.fromEntries`.
  for (const name in fields) if (fields[name] !== undefined) built[name] = fields[name];
  return built;
}

/** Builds the audit entry of a decoded command; undefined if it leaves no record. */
export function auditEntryOf(
  command: Command,
  { $case, value }: ResultMessage,
  place: CommandPlace,
  history: History,
): AuditEntry | undefined {
  if ($case === "refused") return undefined;
  const { result, audit } = kindNamed(command.kind);
  invariant(result === $case, () => `unexpected result ${$case} for a ${command.kind} command`);
  const fields = audit?.detailsOf(value, command, place, history);
  if (fields === undefined) return undefined;
  const { provenance } = command;
  const prefix = "prefix" in command ? command.prefix : CLUSTER;
  // Only audited results get here, and each is a kind of event.
  return { messageId: messageIdOf(place), kind: $case as AuditKind, prefix, provenance, fields };
}
