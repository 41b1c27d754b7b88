import { compareMessageIds } from "../../../sequence/public/reports.js";
import { readGaps, trailOf } from "../../api-calls/audit-reader.js";
import type { Api } from "../../api-calls/calls.js";
import { FORBIDDEN, unless } from "../../api-calls/errors.js";
import { localDayReader } from "../../api-calls/local-day.js";
import { first, items, pages } from "../../api-calls/pages.js";
import type { AuditEntry, Gap } from "../../api-calls/responses.js";
import { isStoredId } from "../id-spellings.js";
import type { DocumentUse, ListedSequence } from "../read-files.js";
import { readUnfinished } from "../unfinished.js";
import { readConfirmations } from "./counter-histories.js";
import type { Ended, Finding, Issue } from "./findings.js";
import { type Correction, LaterEvents, type Reuse, slotId } from "./later-events.js";
import type { IssueSource } from "./reconcile.js";
import { openTrail, type Trail } from "./trail.js";

/**
 * Finds out whether the sequence's callers send document ids. If they do, the list reader asks the user about columns
 * that may hold ids, instead of ignoring them. `earlierEnds` is set if callers weren't sending ids yet when the oldest
 * unfinished import started, so that a rerun of that import can read its list as before.
 */
export async function readDocumentUse(client: Api, prefix: string): Promise<DocumentUse> {
  if (!(await usesDocuments(client, prefix))) return {};
  const noted = (await readUnfinished(client, { prefix })).filter(({ message_id: id }) => id !== "");
  const [oldest] = noted.map(({ message_id: id }) => id).sort(compareMessageIds);
  if (oldest === undefined || (await usesDocuments(client, prefix, oldest))) return { usesDocuments: true };
  return { usesDocuments: true, earlierEnds: noted.map((end) => end.last_full_number) };
}

/**
 * Whether any of the latest 100 draws names a document. false if the API key may not read them.
 * @param before only looks at the draws before this message id
 */
async function usesDocuments(client: Api, prefix: string, before?: string): Promise<boolean> {
  const read = first(
    pages(client, trailOf(prefix), { prefix, kind: "drawn", order: "desc", after: before, limit: 100 }),
  );
  const page = await unless([...FORBIDDEN, "NOT_FOUND"], read);
  return page?.records.some(({ document_ref: id = "" }) => isStoredId(id)) ?? false;
}

/**
 * The source of every number that the sequence has issued, released or voided.
 * @param asOf when the list was made, in RFC 3339; later numbers need not be in it
 * @param after leaves out the numbers that were issued up to this message id
 * @param opened the trail within those bounds, if the caller has it already
 */
export function issuedNumbers(
  client: Api,
  sequence: ListedSequence,
  asOf?: string,
  after?: string,
  opened?: Trail,
): IssueSource {
  const [{ prefix }] = sequence.formats;
  return async (needsDates) => {
    const trail = opened ?? (await openTrail(client, prefix, asOf, undefined, after));
    const events = new LaterEvents({
      ended: await readEnded(client, trail, prefix, asOf),
      corrections: needsDates ? await readCorrections(trail) : new Map(),
      reuses: sequence.mayHaveReused ? await readReuses(trail) : [],
    });
    const toIssue = needsDates ? datedIssueParser(sequence.timeZone) : parseIssue;
    async function* eachIssue() {
      yield* reservedIssues(client, trail, { prefix, to: asOf, after }, toIssue);
      for (const kind of ["drawn", "takenOver"] as const) {
        for await (const record of trail.records(kind)) yield toIssue(record);
      }
    }
    return { events, issues: eachIssue() };
  };
}

/** "Ended" numbers are those that no document carries: released, void or only reserved. */
async function readEnded(client: Api, trail: Trail, prefix: string, asOf: string | undefined) {
  if (!trail.mayHave("released", "voided", "reserved", "takenOver")) return [];
  const allEnded = (await hasForgottenNumbers(trail)) ? replayEnded(client, prefix) : listEnded(client, prefix);
  const found: Ended[] = [];
  for await (const ended of allEnded) {
    const isAfterList = asOf !== undefined && Date.parse(ended.time) >= Date.parse(asOf);
    if (!isAfterList) found.push(ended);
  }
  return found;
}

/**
 * Yields the numbers that were reserved or confirmed, one at a time. It reads events, because only those list a
 * reservation's full numbers. Each number's document comes from the record of its confirmation.
 */
async function* reservedIssues(
  client: Api,
  trail: Trail,
  filter: { readonly prefix: string; readonly to: string | undefined; readonly after: string | undefined },
  toIssue: (record: AuditEntry) => Issue,
): AsyncGenerator<Issue> {
  let documentOf: Awaited<ReturnType<typeof readReservedDocuments>> | undefined;
  for (const kind of ["reserved", "confirmed"] as const) {
    // A confirmation only issues numbers if its reservation was late-binding.
    if (!(await first(trail.records(kind), ({ drawn }) => kind === "reserved" || drawn))) continue;
    for await (const event of items(client, "listEvents", { ...filter, kind, expand: true })) {
      for (const { counter, full_number: fullNumber } of event.numbers ?? []) {
        documentOf ??= await readReservedDocuments(trail);
        // A large event is split into parts with ids such as 31-0-2. The first two numbers identify the record.
        const documentRef = event.document_ref || documentOf(event.message_id.split("-", 2).join("-"), counter);
        const single = {
          ranges: [{ first: counter, last: counter }],
          firstFullNumber: fullNumber,
          lastFullNumber: fullNumber,
        };
        yield { ...toIssue(event), ...single, count: 1, documentRef, isConfirmation: kind === "confirmed" };
      }
    }
  }
}

/**
 * Returns a function that finds the document of a reserved number. A caller may confirm single numbers of a
 * reservation, each for its own document (`singles`), and then all remaining ones for another (`rests`).
 */
async function readReservedDocuments(trail: Trail) {
  const singles = new Map<string, string>();
  const rests = new Map<string, Pick<Issue, "ranges" | "documentRef">>();
  for await (const record of trail.records("confirmed")) {
    const { ranges, documentRef } = parseIssue(record);
    if (!record.reservation || documentRef === "") continue;
    const counter = ranges[0]?.first;
    if (counter === ranges.at(-1)?.last) singles.set(`${record.reservation}/${counter}`, documentRef);
    else rests.set(record.reservation, { ranges, documentRef });
  }
  return (reservation: string, counter: number): string => {
    const single = singles.get(`${reservation}/${counter}`);
    if (single !== undefined) return single;
    const rest = rests.get(reservation);
    return rest?.ranges.some(({ first, last }) => first <= counter && counter <= last) ? rest.documentRef : "";
  };
}

/** Whether a forced reset or a deletion, at any time, may have removed numbers from the list of gaps. */
export async function hasForgottenNumbers(trail: Pick<Trail, "ever">): Promise<boolean> {
  for (const kind of ["reset", "deleted"] as const) {
    for await (const { force } of trail.ever(kind)) if (force) return true;
  }
  return false;
}

async function* listEnded(client: Api, prefix: string): AsyncGenerator<Ended> {
  for await (const gap of readGaps(client, prefix)) if (gap.state !== "skipped") yield parseEnded(gap);
}

/** Like `listEnded`, but reads the whole audit trail, and so covers every epoch. */
async function* replayEnded(client: Api, prefix: string): AsyncGenerator<Ended> {
  const unused = new Map<string, Unused>();
  for await (const record of items(client, "listRecords", { prefix })) {
    if (record.kind === "drawn") replayRecord(unused, withReusedOnly(record));
    else if (record.kind === "confirmed" || record.kind in UNUSED_STATES) replayRecord(unused, record);
  }
  yield* [...unused.values()].sort((a, b) => a.first - b.first);
}

interface Unused extends Ended {
  /** The step with which the number was reserved. */
  readonly step: number;
}

const UNUSED_STATES: Readonly<Record<string, string>> = { reserved: "reserved", released: "released", voided: "void" };

/** Adds the record's numbers to the unused ones, or removes them. */
function replayRecord(unused: Map<string, Unused>, record: AuditEntry): void {
  const { kind, time } = record;
  const { period, scopeKey, epoch, ranges } = parseIssue(record);
  const id = (counter: number) => slotId({ period, scopeKey, epoch }, counter);
  const state = UNUSED_STATES[kind];
  const reason = (kind !== "reserved" && record.reason) || state || "";
  const change = { period, scopeKey, epoch, reason, time, isVoid: kind === "voided" };
  const isIssue = kind === "drawn" || kind === "reserved" || record.drawn === true;
  for (const { first, last } of ranges) {
    // Only a record that issues numbers has their step. A record that settles a reservation uses the step that we saved
    // from the reservation. Any other record settles a single number, so its step doesn't matter.
    const step = (isIssue ? record.step : unused.get(id(first))?.step) ?? 1;
    for (let counter = first; counter <= last; counter += step) {
      if (state === undefined) unused.delete(id(counter));
      else unused.set(id(counter), { ...change, first: counter, last: counter, step });
    }
  }
}

/**
 * Finds the released counters that were drawn again. The list of gaps no longer includes them, so their
 * first use would otherwise seem to be valid still.
 */
async function readReuses(trail: Trail): Promise<readonly Reuse[]> {
  const reuses: Reuse[] = [];
  for (const kind of ["drawn", "reserved"] as const) {
    for await (const record of trail.records(kind)) {
      if (record.reused) reuses.push({ issue: parseIssue(withReusedOnly(record)), step: record.step ?? 1 });
    }
  }
  return reuses;
}

/**
 * Cuts a draw's `ranges` down to the numbers that it reused, which are its lowest. It doesn't return `reused` itself,
 * because those ranges may date from when the sequence had another step, and so wouldn't fit the record's `step`.
 */
function withReusedOnly(record: AuditEntry): AuditEntry {
  const end = record.reused?.at(-1)?.last_counter ?? -1;
  const ranges = (record.ranges ?? []).filter((range) => range.first_counter <= end);
  return { ...record, ranges: ranges.map((range) => ({ ...range, last_counter: Math.min(end, range.last_counter) })) };
}

async function readCorrections(trail: Trail): Promise<ReadonlyMap<string, Correction>> {
  const corrections = new Map<string, Correction>();
  for await (const record of trail.records("dateCorrected")) {
    const corrected = parseIssue(record);
    corrections.set(slotId(corrected, corrected.ranges[0]?.first ?? 0), {
      date: record.document_date ?? "",
      messageId: record.message_id,
    });
  }
  return corrections;
}

/**
 * Returns the findings about a wrong date whose number was confirmed and has a document id in Folio.
 * @param looksUp looks up each number, instead of reading all confirmations
 */
export async function findConfirmed(client: Api, prefix: string, findings: readonly Finding[], looksUp: boolean) {
  const open = new Map(
    findings.flatMap((one) =>
      one.issue && !one.issue.isImported ? [[slotId(one.issue, one.issue.counter), one]] : [],
    ),
  );
  const confirmed = new Set<Finding>();
  const slots = [...open.values()].flatMap(({ issue }) => issue ?? []);
  const records = looksUp
    ? readConfirmations(client, prefix, slots)
    : items(client, "listRecords", { prefix, kind: "confirmed" });
  for await (const record of open.size === 0 ? [] : records) {
    const confirmation = parseIssue(record);
    for (const { first, last } of confirmation.ranges) {
      for (const finding of findingsIn(open, confirmation, first, last)) {
        if (isStoredId(finding.issue?.documentRef || confirmation.documentRef)) confirmed.add(finding);
      }
    }
  }
  return findings.filter((finding) => confirmed.has(finding));
}

/**
 * The findings whose counters are between `first` and `last`. A confirmation doesn't record its step, so the range may
 * be far wider than its count. In that case, iterate over the findings instead of the counters.
 */
function findingsIn(bySlot: ReadonlyMap<string, Finding>, series: Issue, first: number, last: number) {
  const counters =
    last - first < bySlot.size
      ? Array.from({ length: last - first + 1 }, (_, index) => first + index)
      : [...bySlot.values()].flatMap(({ issue }) => issue?.counter ?? []).filter((at) => at >= first && at <= last);
  return counters.flatMap((counter) => bySlot.get(slotId(series, counter)) ?? []);
}

/** Returns a function like `parseIssue` that also sets the issue's date. */
export function datedIssueParser(timeZone: string): (record: AuditEntry) => Issue {
  const localDay = localDayReader(timeZone);
  return (record) => {
    const date = record.document_date ?? "";
    const isUndated = date === "" && record.kind === "takenOver";
    return { ...parseIssue(record), date: date || localDay(Date.parse(record.time)), isUndated };
  };
}

export function parseIssue(record: AuditEntry): Issue {
  return {
    period: record.period ?? "",
    scopeKey: record.scope_key ?? "",
    epoch: record.epoch ?? 0,
    ranges: (record.ranges ?? []).map((range) => ({ first: range.first_counter, last: range.last_counter })),
    firstFullNumber: record.first_full_number ?? "",
    lastFullNumber: record.last_full_number ?? "",
    count: record.count ?? 0,
    documentRef: record.document_ref ?? "",
    scope: { site: record.site ?? "", partition: record.partition ?? "", documentType: record.document_type ?? "" },
    time: record.time,
    messageId: record.message_id,
    isImported: record.kind === "takenOver",
  };
}

function parseEnded(gap: Gap): Ended {
  const { period, scope_key: scopeKey, epoch, first_counter: first, last_counter: last } = gap;
  const { state, since } = gap;
  return {
    period,
    scopeKey,
    epoch,
    first,
    last,
    reason: gap.reason || state,
    time: since ?? "",
    isVoid: state === "void",
  };
}
