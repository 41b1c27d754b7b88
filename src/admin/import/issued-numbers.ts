import { segment } from "../../client/rest/path-segment.js";
import { auditRecords, eventsWithNumbers, gapsOf, type Reader } from "../audit-reader.js";
import { list, property } from "../json.js";
import { localDayReader } from "../number-lists/date-column.js";
import type { ImportPlan } from "./plan.js";
import type { JoinedList, ListedSequence } from "./read-files.js";
import { type Ended, type Finding, type Issue, Reconciliation } from "./reconcile.js";

/** Whether any of the sequence's latest draws names a document. false if the caller may not read the audit trail. */
export async function usesDocuments(client: Reader, prefix: string): Promise<boolean> {
  const query = { kind: "drawn", order: "desc", limit: 100 };
  const page = await client
    .call({ method: "GET", path: `/audit/${segment(prefix)}`, query, repeatability: "read" })
    .catch((error: unknown) => (isForbidden(error) ? undefined : Promise.reject(error)));
  return list(page, "records").some((record) => property(record, "document_ref"));
}

export function isForbidden(error: unknown): boolean {
  return ["UNAUTHENTICATED", "FORBIDDEN"].includes(String(property(error, "code")));
}

/**
 * Streams every number that the sequence has issued or given up into the reconciliation.
 * @param asOf when the list was made, in RFC 3339; later numbers need not be in it
 */
export async function addIssuedNumbers(
  client: Reader,
  { formats: [{ prefix }], timeZone }: ListedSequence,
  reconciliation: Reconciliation,
  asOf?: string,
): Promise<void> {
  const localDay = localDayReader(timeZone);
  const toIssue = (record: object): Issue => {
    const issue = parseIssue(record);
    if (!reconciliation.needsDates) return issue;
    const date = String(property(record, "document_date") ?? "");
    const isUndated = date === "" && property(record, "kind") === "takenOver";
    return { ...issue, date: date || localDay(Date.parse(issue.time)), isUndated };
  };
  for await (const gap of gapsOf(client, prefix)) {
    const ended = parseEnded(gap);
    const isLater = asOf !== undefined && Date.parse(ended.time) >= Date.parse(asOf);
    if (property(gap, "state") !== "skipped" && !isLater) reconciliation.end(ended);
  }
  if (reconciliation.needsDates) await addCorrections(client, prefix, reconciliation, asOf);
  // A reservation's audit record doesn't name its numbers, but its event does.
  for (const kind of ["reserved", "confirmed"]) {
    for await (const event of eventsWithNumbers(client, { prefix, kind, to: asOf })) {
      for (const number of list(event, "numbers")) {
        const counter = Number(property(number, "counter"));
        const fullNumber = String(property(number, "full_number"));
        const single = {
          ranges: [{ first: counter, last: counter }],
          firstFullNumber: fullNumber,
          lastFullNumber: fullNumber,
        };
        reconciliation.issue({ ...toIssue(event), ...single, count: 1, isConfirmation: kind === "confirmed" });
      }
    }
  }
  for (const kind of ["drawn", "takenOver"]) {
    for await (const record of auditRecords(client, prefix, { kind, to: asOf })) reconciliation.issue(toIssue(record));
  }
}

async function addCorrections(client: Reader, prefix: string, reconciliation: Reconciliation, asOf?: string) {
  try {
    for await (const record of auditRecords(client, prefix, { kind: "dateCorrected", to: asOf })) {
      const text = (name: string) => String(property(record, name));
      reconciliation.correct(text("first_full_number"), { date: text("document_date"), time: text("time") });
    }
  } catch (error) {
    // An older node doesn't know this kind of record, and so has none.
    if (property(error, "code") !== "VALIDATION_ERROR") throw error;
  }
}

/** Finds the numbers that Folio already has under another date than the list, where the list's date fits the number. */
export async function findCorrections(
  client: Reader,
  sequence: ListedSequence,
  numbers: JoinedList,
  { series }: ImportPlan,
): Promise<readonly Finding[]> {
  const dated = series.flatMap((one) =>
    one.numbers.filter(({ documentDate, isVoid }) => documentDate !== "" && !isVoid),
  );
  if (dated.length === 0) return [];
  const reconciliation = new Reconciliation(sequence.formats, numbers, { skipsOthers: true });
  await addIssuedNumbers(client, sequence, reconciliation);
  const correctable = new Set(dated.map(({ fullNumber }) => fullNumber));
  return reconciliation
    .findings()
    .filter(({ kind, firstFullNumber }) => kind === "date" && correctable.has(firstFullNumber));
}

function parseIssue(record: object): Issue {
  const text = (name: string) => String(property(record, name) ?? "");
  return {
    period: text("period"),
    scopeKey: text("scope_key"),
    ranges: list(record, "ranges").map((range) => ({
      first: Number(property(range, "first_counter")),
      last: Number(property(range, "last_counter")),
    })),
    firstFullNumber: text("first_full_number"),
    lastFullNumber: text("last_full_number"),
    count: Number(property(record, "count")),
    documentRef: text("document_ref"),
    time: text("time"),
  };
}

function parseEnded(gap: object): Ended {
  const text = (name: string) => String(property(gap, name) ?? "");
  return {
    period: text("period"),
    scopeKey: text("scope_key"),
    first: Number(property(gap, "first_counter")),
    last: Number(property(gap, "last_counter")),
    reason: text("reason") || text("state"),
    time: text("since"),
  };
}
