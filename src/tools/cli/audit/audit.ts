import { isPattern } from "../../../sequence/public/names.js";
import { isOfCluster, kindsChosen } from "../../../sequence/public/reports.js";
import { AUDIT_COLUMNS } from "../../../server/public/api.js";
import { trailOf } from "../../api-calls/audit-reader.js";
import { withCounterLabels } from "../../api-calls/counter-labels.js";
import { property } from "../../api-calls/json.js";
import { pages } from "../../api-calls/pages.js";
import type { AuditEntry, Request } from "../../api-calls/responses.js";
import { readToday } from "../../api-calls/today.js";
import { addServerOptions, connect } from "../base/connection.js";
import { type Dated, dayOrTime, isRelative, noteZone, resolveDates } from "../base/dates.js";
import { defineCommand, type OptionsOf } from "../base/define-command.js";
import { listSequences } from "../base/many-sequences.js";
import { pageLimit } from "../base/option-values.js";
import { LISTING } from "../effects.js";
import { SEQUENCE_READ_CODES } from "../exit-codes.js";
import { type Listing, writePages } from "../output/output.js";
import type { Column } from "../output/tables.js";
import { kindOption } from "./kind-option.js";

const WHEN: Column = ["TIME", "time", (time) => String(time).replace(/T(.*?)(\.\d+)?Z$/, " $1Z")];
/** Shows the person's name, or else the program or the key. */
const WHO: Column = [
  "BY",
  "generated_by",
  (person, record) => person || property(record, "client_id") || property(record, "principal"),
];

/** Empty for a single drawn number. Skipped numbers only have counters. */
function lastNumber(last: unknown, record: unknown): unknown {
  if (last === undefined) return property(property(record, "gap"), "last_counter");
  return last === property(record, "first_full_number") ? "" : last;
}

/** Columns that a narrow terminal may drop come last. */
const RECORDS: Listing = {
  list: "records",
  columns: [
    WHEN,
    ["KIND", "kind"],
    ["PREFIX", "prefix"],
    ["FROM", "first_full_number", (first, record) => first ?? property(property(record, "gap"), "first_counter")],
    ["TO", "last_full_number", lastNumber],
    ["DOCUMENT", "document_ref"],
    WHO,
    ["REASON", "reason"],
    ["OLD", "old_value", (value, record) => property(record, "oldLabel") ?? value],
    ["NEW", "new_value", (value, record) => property(record, "newLabel") ?? value],
    ["COUNT", "count"],
    ["CLIENT", "client_id"],
    ["PRINCIPAL", "principal"],
    ["MESSAGE ID", "message_id"],
    ["REQUEST", "request_id"],
  ],
  names: AUDIT_COLUMNS,
};

/** Records about the cluster have no numbers. */
const CLUSTER_RECORDS: Listing = {
  ...RECORDS,
  columns: [
    WHEN,
    ["KIND", "kind"],
    ["ACTION", "action"],
    ["SUBJECT", "name", (name, record) => name ?? nodeLabel(record)],
    WHO,
    ["CHANGE", "change"],
    ["REASON", "reason"],
    ["PRINCIPAL", "principal"],
    ["MESSAGE ID", "message_id"],
    ["REQUEST", "request_id"],
  ],
};

function nodeLabel(record: unknown): string {
  const id = property(record, "node_id");
  return id === undefined ? "" : `node ${String(id)}`;
}

function declareAudit() {
  const command = defineCommand("audit", { effect: LISTING, exitCodes: SEQUENCE_READ_CODES })
    .description("show the audit trail of one or all sequences, oldest first")
    .argument("[prefix]", "the sequence, or a pattern such as 'acme:*'; default: all")
    .option("--limit <count>", "records per page, 1 to 1000; default: 100, or all records for CSV output", pageLimit)
    .option("--after <message-id>", "start after this record (the `next` value from the previous page)")
    .option("--newest-first", "newest records first")
    .option("--all", "fetch all pages")
    .addOption(kindOption())
    .option("--from <time>", "start date or time, such as 2026-12-01, yesterday or 2026-12-01T08:00:00Z", dayOrTime)
    .option("--to <time>", "end date (inclusive) or time (exclusive)", dayOrTime)
    .option("--client-id <text>", "filter by client id")
    .option("--generated-by <text>", "filter by user name")
    .option("--correlation-id <text>", "filter by correlation id")
    .option("--document-ref <text>", "filter by document");
  return addServerOptions(command, [
    "folio audit INV --limit 20",
    "folio audit INV --kind reset -o json",
    "folio audit --newest-first --limit 10 -o table",
    "folio audit --document-ref 0b9c6f1e-7a52-4d3b-9e41-5c8f2a7d6b10",
    "folio audit --kind cluster",
    "folio audit SG --from 2026-11-01 --to 2026-11-30 -o csv > november.csv",
  ]);
}

type AuditOptions = OptionsOf<typeof declareAudit>;

export function auditCommand() {
  return declareAudit().action(async (prefix, options) => {
    const client = connect(options);
    const listing =
      options.kind !== undefined && kindsChosen(options.kind).every(isOfCluster) ? CLUSTER_RECORDS : RECORDS;
    noteZone(options.from, options.to);
    const { isInRange, ...range } = await readRange(prefix, options);
    // A script that reads a table expects plain integers.
    const isForPerson = options.output === "table" && process.stdout.isTTY;
    // `trailOf` picks the endpoint: one sequence's audit trail, or that of all sequences.
    await writePages(options, listing, async function* (start) {
      for await (const page of pages(client, trailOf(prefix), { prefix, ...filters(options), ...range, ...start })) {
        const records = page.records.filter(isInRange);
        yield { ...page, records: isForPerson ? await withCounterLabels(client, records) : records };
      }
    });
  });
}

/**
 * Resolves --from and --to. Under a pattern, "yesterday" differs between sequences in different time zones. The request
 * then spans all of their ranges, and `isInRange` filters each record by its own sequence's range.
 */
async function readRange(prefix: string | undefined, options: AuditOptions) {
  const today = isRelative(options) ? await readToday(connect(options), prefix) : undefined;
  const byPrefix = new Map<string, Dated>();
  if (today !== undefined && prefix !== undefined && isPattern(prefix)) {
    for (const one of await listSequences(prefix, options))
      byPrefix.set(one.prefix, resolveDates(options, { ...today, timeZone: one.time_zone }));
  }
  // The range for any sequence that isn't in `byPrefix`, such as a deleted one.
  const fallback = resolveDates(options, today);
  // RFC 3339 times in UTC sort as text, so this gives the earliest start and the latest end.
  const sorted = (end: "from" | "to") => [fallback, ...byPrefix.values()].map((range) => range[end]).sort();
  const isInRange = ({ prefix, time }: AuditEntry) => {
    const { from = "", to = "" } = byPrefix.get(prefix) ?? fallback;
    return byPrefix.size === 0 || !(Date.parse(time) < Date.parse(from) || Date.parse(time) >= Date.parse(to));
  };
  return { from: sorted("from").at(0), to: sorted("to").at(-1), isInRange };
}

function filters(options: AuditOptions): Request<"listAllRecords"> {
  return {
    kind: options.kind,
    client_id: options.clientId,
    generated_by: options.generatedBy,
    correlation_id: options.correlationId,
    document_ref: options.documentRef,
    order: options.newestFirst ? "desc" : undefined,
  };
}
