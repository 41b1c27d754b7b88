import { instantText } from "../../lib/time.js";
import { type Definition, EMPTY_SCOPE, scopeValuesOf } from "../../sequence/public/definitions.js";
import { findCounter, isAbsent } from "../../sequence/public/queries.js";
import type { AuditRecord } from "../../sequence/public/reports.js";
import type { Backend } from "../api/backend.js";

// Responses of the older multi-site service, with its own names and values.

/** The older service's name for numbering all sites from one counter. Its responses always include it. */
export const STRATEGY = "global-sequential";

/** The node that served the request. */
export interface ServingNode {
  readonly nodeId: string;
  readonly instanceId: string;
}

/** UTC, without fraction or zone. */
export function utcSeconds(time: number): string {
  return instantText(time).slice(0, "2026-11-20T08:30:00".length);
}

const OPERATIONS: { readonly [Kind in AuditRecord["kind"]]?: string } = {
  drawn: "GENERATE",
  reserved: "RESERVE",
  released: "RELEASE",
};

export const SITE_AUDIT_KINDS = ["drawn", "reserved", "released"] as const satisfies readonly AuditRecord["kind"][];

/** Expands an audit record to one record for each number, highest first. */
export function toSiteRecords(record: AuditRecord, node: ServingNode, step: number): object[] {
  const counters = (record.ranges ?? []).flatMap(({ first, last }) =>
    Array.from({ length: Math.min(RECORDS_MAX, (last - first) / step + 1) }, (_, index) => last - index * step),
  );
  return counters
    .slice(0, RECORDS_MAX)
    .sort((a, b) => b - a)
    .map((counter) => siteRecord(record, node, counter));
}

const RECORDS_MAX = 1000;

function siteRecord(record: AuditRecord, node: ServingNode, counter: number): object {
  const { kind, time, messageId, site = "", partition = "", documentType = "", reason, reused = [] } = record;
  const isReleased = kind === "released";
  // The older service calls a number "recovered" if it was released and then drawn again.
  const isRecovered = reused.some(({ first, last }) => counter >= first && counter <= last);
  const timestamp = utcSeconds(time);
  return {
    auditId: `AUDIT-${time}-${messageId}`,
    sequenceNumber: counter,
    siteId: site,
    partitionId: partition,
    ...(isReleased ? {} : { invoiceType: documentType }),
    operationType: isRecovered ? "RECOVER" : (OPERATIONS[kind] ?? kind.toUpperCase()),
    status: isReleased ? "RELEASED" : isRecovered ? "RECOVERED" : "ACTIVE",
    ...(isReleased ? { reason } : {}),
    description: isReleased ? `released: ${reason}` : `drawn for ${site}:${partition}`,
    timestamp,
    ...(isReleased ? { releaseTime: timestamp } : {}),
    ...(isRecovered ? { recoveryTime: timestamp } : {}),
    ...node,
    gapFilled: isRecovered,
    globalCounter: 0,
    ...(isReleased ? {} : { requestId: record.correlationId || record.requestId }),
    processingTimeMs: 0,
    sitePartitionKey: `${site}:${partition}`,
    fullKey: `${site}:${partition}:${documentType}`,
    active: !isReleased && !isRecovered,
    released: isReleased,
    recovered: isRecovered,
  };
}

/** Copies the site, partition and document type of a draw to a later record about the same number. */
export function withScopeOfDraw({ site, partition, documentType }: AuditRecord, change: AuditRecord): AuditRecord {
  return {
    ...change,
    ...(site === undefined ? {} : { site }),
    ...(partition === undefined ? {} : { partition }),
    ...(documentType === undefined ? {} : { documentType }),
  };
}

/** Adds to each release record the site that drew the number, because the legacy service's callers expect it there. */
export async function withSites(
  backend: Backend,
  { prefix, scope }: Pick<Definition, "prefix" | "scope">,
  records: readonly AuditRecord[],
): Promise<readonly AuditRecord[]> {
  const scoped: AuditRecord[] = [];
  for (const record of records) {
    const counter = record.kind === "released" ? record.ranges?.[0]?.first : undefined;
    const draw = counter === undefined ? undefined : await drawBefore(record, counter);
    scoped.push(draw === undefined ? record : withScopeOfDraw(draw, record));
  }
  return scoped;

  async function drawBefore({ messageId, period = "", scopeKey = "" }: AuditRecord, counter: number) {
    const scopeValues = scopeValuesOf(scope, scopeKey) ?? EMPTY_SCOPE;
    const { answer } = await backend.query(findCounter, { prefix, counter, period, scope: scopeValues }, "local");
    const draws = isAbsent(answer) ? [] : answer.numbers;
    return draws.find(({ changes }) => changes.some((change) => change.messageId === messageId))?.draw;
  }
}
