import type { Query, QueryAnswer, QueryKind } from "../../query.js";
import type { Absent } from "../../query-kind.js";
import { numbersOfDocument } from "../../retries/retry.js";
import type { Sequence } from "../../state/ledger.js";
import { isPattern } from "../../tenants.js";
import type { EarlierHeads } from "../audit/earlier-heads.js";
import { readExportPage } from "../audit/export.js";
import { readJournalPage } from "../audit/reader.js";
import type { Reading } from "../reading.js";
import { listCheckpoints } from "./audit/checkpoints.js";
import { type EventCaches, readEvents } from "./audit/events.js";
import { tryCorrection, tryDefinitions, tryImport } from "./dry-runs/dry-runs.js";
import { PortalCheck } from "./dry-runs/portal-check.js";
import { findOtherText } from "./dry-runs/text-checks.js";
import { absent, exists, unsavedCopy, wasUsed } from "./existence.js";
import { listGaps } from "./gaps/gap-scan.js";
import { validate } from "./gaps/validation.js";
import { findDocumentState } from "./numbers/document-state.js";
import { findFutureDate } from "./numbers/future-date.js";
import { findKeyUse } from "./numbers/key-use.js";
import type { NumberLookups } from "./numbers/number-lookups.js";
import { findCounter, searchNumbers } from "./numbers/numbers.js";
import { findOtherDate } from "./numbers/other-date.js";
import { countMonths } from "./periods/month-counts.js";
import { findPeriodEntries } from "./periods/period-entries.js";
import { buildPeriodReport, resolvePeriod } from "./periods/period-report.js";
import { findAnyCounter, listScopeSpellings } from "./sequences/counters.js";
import { listDefinitions, readDefinition } from "./sequences/definitions.js";
import { OverlapSearch } from "./sequences/overlaps.js";
import { listPendingSkips } from "./sequences/pending-skips.js";
import { previewNumbers, readStatus } from "./sequences/status.js";
import type { StopScan } from "./sequences/stop-scan.js";
import { listTenants } from "./sequences/tenant-list.js";
import { listUnfinishedImports } from "./sequences/unfinished-imports.js";

/** What a node remembers from one query to the next. */
export interface Caches extends EventCaches {
  readonly earlierHeads: EarlierHeads;
  readonly lookups: NumberLookups;
  readonly stops: StopScan;
}

type Handler<Kind extends QueryKind> = (
  reading: Reading,
  query: Query<Kind>,
  caches: Caches,
) => QueryAnswer<Kind> | Promise<QueryAnswer<Kind>>;

export const HANDLERS: { readonly [Kind in QueryKind]: Handler<Kind> } = {
  status: ofSequence(readStatus),
  preview: ofSequence(previewNumbers),
  upcomingLimits: (reading, _, { stops }) => stops.read(reading),
  definition: ofSequence((reading, sequence, { version }) => readDefinition(reading, sequence, version)),
  definitions: listDefinitions,
  tenants: listTenants,
  hasCounter: findAnyCounter,
  scopeSpellings: listScopeSpellings,
  unfinishedImports: listUnfinishedImports,
  pendingSkips: listPendingSkips,
  keyHolders: ({ tables }, { kind }) => ({ kind, holders: tables.keyRing().holders }),

  document: ofSequence(async (reading, _, query) => {
    const drawn = numbersOfDocument(reading.tables, query);
    const use = query.withState && drawn && (await findDocumentState(reading, drawn));
    return { kind: "document", drawn, ...(use && { use }) };
  }),
  keyInUse: findKeyUse,
  otherDate: findOtherDate,
  futureDate: ofSequence((reading, sequence, query, { lookups }) => findFutureDate(reading, sequence, query, lookups)),
  number: async (reading, query, { lookups }) => ({
    kind: "number",
    ...(await searchNumbers(reading, query, lookups)),
  }),
  counterSearch: async (reading, query, { lookups }) => ({
    kind: "counterSearch",
    ...(await searchNumbers(reading, query, lookups)),
  }),
  counter: ofSequence((reading, sequence, query, { lookups }) => findCounter(reading, sequence, query, lookups)),

  gaps: (reading, query) =>
    isPattern(query.prefix) || exists(reading, query.prefix) ? listGaps(reading, query) : absent(reading, query.prefix),
  validation: (reading, query) =>
    query.prefix === undefined || isPattern(query.prefix) || exists(reading, query.prefix)
      ? validate(reading, query)
      : absent(reading, query.prefix),

  closings: ofSequence((_, { closings }, { kind }) => ({ kind, closings })),
  period: ofSequence((reading, sequence, { period }, { months }) => resolvePeriod(reading, months, sequence, period)),
  periodEntries: ofSequence((reading, _, query, { months }) => findPeriodEntries(reading, query, months)),
  monthCounts: ofSequence((reading, _, query) => countMonths(reading, query)),
  periodReport: ofSequence((reading, sequence, query, { months }) =>
    buildPeriodReport(reading, months, sequence, query),
  ),

  audit: async (reading, query, caches) => {
    const { prefix } = query;
    if (prefix !== undefined && !isPattern(prefix) && !wasUsed(reading, prefix)) return absent(reading, prefix);
    const { records, next } = await readJournalPage(reading, caches, query);
    return { kind: "audit", records, next };
  },
  export: (reading, query) =>
    wasUsed(reading, query.prefix) ? readExportPage(reading, query) : absent(reading, query.prefix),
  checkpoints: (reading, query, { earlierHeads }) => listCheckpoints(reading, query, earlierHeads),
  events: readEvents,

  dryRun: tryDefinitions,
  importDryRun: ofSequence((reading, _, query) => tryImport(reading, query)),
  otherText: ofSequence(async (reading, sequence, query) => ({
    kind: "otherText",
    found: await findOtherText(reading, sequence, query),
  })),
  correction: ofSequence(tryCorrection),
  portalWarnings: async (reading, { kind, definitions }) => ({
    kind,
    warnings: await new PortalCheck(reading).check(definitions),
  }),
  sharedNumbers: (reading, query) => new OverlapSearch(reading.detached()).check(query),
  overlaps: (reading, query) => new OverlapSearch(reading).unallowed(query),
};

/** Wraps the handler of a query that needs an existing sequence. */
function ofSequence<Asked extends Query & { readonly prefix: string }, Answer>(
  handler: (reading: Reading, sequence: Sequence, query: Asked, caches: Caches) => Answer,
): (reading: Reading, query: Asked, caches: Caches) => Answer | Absent {
  return (reading, query, caches) => {
    const { prefix } = query;
    const sequence = reading.tables.sequence(prefix) ?? unsavedCopy(reading, query, prefix);
    return sequence === undefined ? absent(reading, prefix) : handler(reading, sequence, query, caches);
  };
}
