// Examples for the OpenAPI document of the older multi-site service's routes, by path below /sequence.

const TIME = "2026-12-18T06:05:24";
const SITE = { siteId: "site-1", partitionId: "partition-a" };
const NODE = { nodeId: "node-1", instanceId: "Folio node 1" };

export const drawExample = { ...SITE, invoiceType: "on-cycle", count: 1 };
export const releaseExample = { sequenceNumber: 2, ...SITE, reason: "suppressed-bill" };

const record = {
  auditId: "AUDIT-1797573924749-12-0",
  sequenceNumber: 2,
  ...SITE,
  invoiceType: "on-cycle",
  operationType: "GENERATE",
  status: "ACTIVE",
  timestamp: TIME,
  ...NODE,
  gapFilled: false,
};

export const RESPONSE_EXAMPLES: Readonly<Record<string, unknown>> = {
  "/next": {
    sequenceNumbers: [2],
    firstSequenceNumber: 2,
    sequenceCount: 1,
    success: true,
    gapFilled: false,
    replayed: false,
    globalCounter: 2,
    timestamp: TIME,
    ...SITE,
    invoiceType: "on-cycle",
    requestId: "REQ-1797573924749-1",
    ...NODE,
    strategy: "global-sequential",
    processingTimeMs: 3,
  },
  "/release": {
    success: true,
    sequenceNumber: 2,
    message: "number 2 was released",
    replayed: false,
    timestamp: `${TIME}.749`,
  },
  "/reset": { success: true, message: "the counter was restarted; the audit trail is kept", timestamp: `${TIME}.749` },
  "/stats": {
    currentCounter: 2,
    totalGenerated: 2,
    availableGaps: 0,
    sequencesBySitePartition: { "site-1:partition-a": 2 },
  },
  "/health": { status: "UP", healthy: true, currentCounter: 2, totalGenerated: 2, availableGaps: 0 },
  "/gaps": { gaps: [2], count: 1, nextGap: 2, timestamp: `${TIME}.749` },
  "/validate": { valid: false, gaps: [2], duplicates: [], summary: "1 gaps, no duplicates" },
  "/audit": [record],
  "/audit/number": [record],
};
