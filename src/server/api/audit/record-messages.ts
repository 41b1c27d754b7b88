import { Event } from "../../../generated/sequentialid/sequential_id.js";
import { snakeCase } from "../../../sequence/public/names.js";
import type { AuditFilter, EventRecord } from "../../../sequence/public/queries.js";
import { filterProperties, parseTime } from "./filter.js";
import { type AuditedEvent, recordJson } from "./record-schema.js";

// The filters and messages that the Audit and Watch RPCs share.

const { kind, site, document_ref, client_id, generated_by, correlation_id } = filterProperties;
/** The filters of both Audit and Watch. */
export const messageFilterProperties = { kind, site, document_ref, client_id, generated_by, correlation_id };

/** @throws Problem VALIDATION_ERROR for a day that does not exist */
export function parseTimeRange(fromTime: string, toTime: string): Pick<AuditFilter, "from" | "to"> {
  return {
    ...(fromTime === "" ? {} : { from: parseTime("from_time", fromTime) }),
    ...(toTime === "" ? {} : { to: parseTime("to_time", toTime) }),
  };
}

export function toEventMessage({ numbers = [], cursor = "", ...record }: EventRecord): Event {
  const { messageId, kind, prefix, principal, clientId, generatedBy, correlationId, requestId } = record;
  const { time, ...audited } = recordJson(record);
  return {
    messageId,
    kind,
    prefix,
    time,
    principal,
    clientId,
    generatedBy,
    correlationId,
    requestId,
    period: record.period ?? "",
    epoch: BigInt(record.epoch ?? 0),
    scopeKey: record.scopeKey ?? "",
    site: record.site ?? "",
    partition: record.partition ?? "",
    documentType: record.documentType ?? "",
    count: BigInt(record.count ?? 0),
    ranges: (record.ranges ?? []).map(({ first, last }) => ({
      firstCounter: BigInt(first),
      lastCounter: BigInt(last),
    })),
    firstFullNumber: record.firstFullNumber ?? "",
    lastFullNumber: record.lastFullNumber ?? "",
    documentRef: record.documentRef ?? "",
    documentDate: record.documentDate ?? "",
    details: detailsOf(audited),
    numbers: numbers.map(({ counter, fullNumber }) => ({ counter: BigInt(counter), fullNumber })),
    cursor,
  };
}

/** The REST names of the fields that Event has. All others go into its `details`. */
const FIELDS: ReadonlySet<string> = new Set(Object.keys(Event.create()).map(snakeCase));

function detailsOf(audited: Omit<AuditedEvent, "time">): Record<string, string> {
  const details = Object.entries(audited).filter(([name, value]) => !FIELDS.has(name) && value !== "");
  return Object.fromEntries(
    details.map(([name, value]) => [name, typeof value === "string" ? value : JSON.stringify(value)]),
  );
}
