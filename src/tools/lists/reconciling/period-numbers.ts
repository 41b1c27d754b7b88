// Reads the issued numbers that one period's list needs, at a cost that doesn't grow with the sequence's history.
//
// Most numbers are drawn and never change, and the export of their month has all there is to know about them. The
// others are looked up one by one, because their history may continue in any month. For example, a number from March
// that was released may have been drawn again in June. So are the listed numbers that the period lacks.

import { DAY_MS } from "../../../lib/time.js";
import { type Days, dayText } from "../../../sequence/public/definitions.js";
import { compareMessageIds, isDraw, monthText, RESERVATION_EXPIRED } from "../../../sequence/public/reports.js";
import type { Api } from "../../api-calls/calls.js";
import { items } from "../../api-calls/pages.js";
import type { AuditEntry } from "../../api-calls/responses.js";
import type { ListedSequence } from "../read-files.js";
import { type CounterUse, findSlots, readHistories, type Slot } from "./counter-histories.js";
import type { Ended, Issue } from "./findings.js";
import { IssueReader } from "./issue-reader.js";
import { datedIssueParser, hasForgottenNumbers, parseIssue } from "./issued-numbers.js";
import { type Correction, LaterEvents, type Reuse, slotId } from "./later-events.js";
import type { IssuedNumbers } from "./match-issues.js";

/** Streams the lines of the sequence's export with this `document_period`, such as 2026-02. */
export type MonthExport = (month: string) => AsyncIterable<string>;

interface PeriodRequest {
  readonly days: Days;
  /** When the list was made, in RFC 3339. */
  readonly asOf: string | undefined;
  /** The full numbers that the list's rows may mean. */
  readonly listed: Iterable<string>;
  readonly exportMonth: MonthExport;
}

/** Why the period's records aren't enough for a comparison; undefined if they are. */
export async function whyWholeTrail(client: Api, sequence: ListedSequence, days: Days): Promise<string | undefined> {
  const [{ prefix, version: newest }] = sequence.formats;
  // Any number of the period may have been issued a second time.
  if (await hasForgottenNumbers({ ever: (kind) => items(client, "listRecords", { prefix, kind }) }))
    return "the sequence was once reset or deleted by force";
  // A comparison dates draws in today's time zone, and an export in the zone of their time.
  for (let version = newest; version > 0; version--) {
    const definition = await client.call("getDefinition", { prefix, version });
    if (definition.time_zone !== sequence.timeZone)
      return "the sequence's time zone has changed since the period began";
    if (Date.parse(definition.updated_at) < (days.first - 1) * DAY_MS) break;
  }
  return undefined;
}

/** The numbers that were ever dated in the period, and the listed ones. Ask `whyWholeTrail` first. */
export async function periodNumbers(
  client: Api,
  sequence: ListedSequence,
  request: PeriodRequest,
): Promise<IssuedNumbers> {
  return lookUpRest(client, sequence, await readMonths(sequence, request));
}

/**
 * Like `periodNumbers`, but only what it says about the listed numbers is complete.
 * @param isWorthIt decides whether to go on, given how many listed numbers the period's records fully explain
 * @returns undefined if it isn't
 */
export async function listedNumbers(
  client: Api,
  sequence: ListedSequence,
  request: PeriodRequest,
  isWorthIt: (explained: number) => boolean,
): Promise<IssuedNumbers | undefined> {
  const numbers = await readMonths(sequence, request);
  const explained = numbers.keepOnlyListed();
  return isWorthIt(explained) ? lookUpRest(client, sequence, numbers) : undefined;
}

async function readMonths(sequence: ListedSequence, request: PeriodRequest): Promise<PeriodNumbers> {
  const { days, exportMonth } = request;
  const numbers = new PeriodNumbers(sequence, request);
  const months = new Set(Array.from({ length: days.last - days.first + 1 }, (_, day) => monthText(days.first + day)));
  for (const month of months) {
    for await (const line of exportMonth(month)) numbers.addRecord(JSON.parse(line), month);
  }
  return numbers;
}

async function lookUpRest(client: Api, sequence: ListedSequence, numbers: PeriodNumbers): Promise<IssuedNumbers> {
  const [{ prefix }] = sequence.formats;
  for await (const slots of findSlots(client, prefix, [...numbers.notFound])) numbers.lookUpLater(slots);
  for await (const uses of readHistories(client, prefix, [...numbers.toLookUp.values()])) numbers.addHistory(uses);
  return numbers.result();
}

/** The order in which `issuedNumbers` yields its issues, which decides how missing numbers are grouped and listed. */
const KIND_ORDER = ["reserved", "confirmed", "drawn", "takenOver"];

class PeriodNumbers {
  /** The listed numbers that none of the period's draws and imports has issued. */
  readonly notFound: Set<string>;
  readonly toLookUp = new Map<string, Slot>();
  readonly #listed: ReadonlySet<string>;
  readonly #issues: { readonly kind: string; readonly issue: Issue; readonly step?: number | undefined }[] = [];
  /** The message ids of the period's draws and imports. */
  readonly #draws = new Set<string>();
  readonly #ended: Ended[] = [];
  readonly #reuses: Reuse[] = [];
  readonly #corrections = new Map<string, Correction>();
  readonly #days: { readonly first: string; readonly last: string };
  readonly #asOfMs: number;
  readonly #reader: IssueReader;
  readonly #toIssue: (record: AuditEntry) => Issue;

  constructor({ formats, timeZone }: ListedSequence, { days, asOf, listed }: PeriodRequest) {
    this.#listed = new Set(listed);
    this.notFound = new Set(this.#listed);
    this.#days = { first: dayText(days.first), last: dayText(days.last) };
    this.#asOfMs = asOf === undefined ? Number.POSITIVE_INFINITY : Date.parse(asOf);
    this.#reader = new IssueReader(formats);
    this.#toIssue = datedIssueParser(timeZone);
  }

  addRecord(record: AuditEntry, month: string): void {
    const { kind } = record;
    if (!this.#isBeforeList(record)) return;
    if (!isDraw(record)) {
      // A reservation's numbers are looked up anyway, and the confirmation of a draw changes no finding.
      if (kind !== "confirmed" && !record.reservation) this.lookUpLater(slotsOf(record));
      return;
    }
    const issue = this.#toIssue(record);
    const { date = "" } = issue;
    // If a number's date was corrected, its draw is in the exports of both months.
    if (!date.startsWith(month) || date < this.#days.first || date > this.#days.last) return;
    if (kind === "reserved" || kind === "confirmed") {
      // These records have no full numbers.
      this.lookUpLater(slotsOf(record));
      return;
    }
    this.#issues.push({ kind, issue, step: record.step });
    this.#draws.add(issue.messageId);
    const textOf = this.#reader.createRenderer(issue);
    for (const { counter } of slotsOf(record)) this.notFound.delete(textOf(counter));
  }

  /**
   * Drops the lookups of numbers that aren't listed. A listed reservation is still found, because it is in `notFound`.
   * @returns how many listed numbers need no lookup
   */
  keepOnlyListed(): number {
    const changed = new Set(this.toLookUp.keys());
    this.toLookUp.clear();
    for (const { issue, step } of changed.size === 0 ? [] : this.#issues) {
      const textOf = this.#reader.createRenderer(issue);
      const slots = [...slotsIn(issue, step)].filter((slot) => changed.has(slotId(slot, slot.counter)));
      this.lookUpLater(slots.filter(({ counter }) => this.#listed.has(textOf(counter))));
    }
    return this.#listed.size - this.notFound.size - this.toLookUp.size;
  }

  lookUpLater(slots: Iterable<Slot>): void {
    for (const slot of slots) this.toLookUp.set(slotId(slot, slot.counter), slot);
  }

  /** @param uses all uses of one slot, oldest first */
  addHistory(uses: readonly CounterUse[]): void {
    for (const use of uses.filter(({ draw }) => this.#isBeforeList(draw))) {
      const changes = use.changes.filter((change) => this.#isBeforeList(change));
      const issue = this.#singleIssue({ ...use, changes });
      if (!this.#draws.has(issue.messageId)) this.#issues.push({ kind: use.draw.kind, issue });
      if (use !== uses[0]) this.#reuses.push({ issue, step: 1 });
      const correction = changes.findLast(({ kind }) => kind === "dateCorrected");
      if (correction !== undefined)
        this.#corrections.set(slotId(issue, use.counter), {
          date: correction.document_date ?? "",
          messageId: correction.message_id,
        });
    }
    const latest = uses.at(-1);
    const ended = latest && endOf(latest);
    if (ended !== undefined && this.#isBeforeList(ended)) this.#ended.push(ended);
  }

  result(): IssuedNumbers {
    this.#issues.sort(
      (a, b) =>
        KIND_ORDER.indexOf(a.kind) - KIND_ORDER.indexOf(b.kind) ||
        compareMessageIds(a.issue.messageId, b.issue.messageId) ||
        (a.issue.ranges[0]?.first ?? 0) - (b.issue.ranges[0]?.first ?? 0),
    );
    return {
      events: new LaterEvents({ ended: this.#ended, corrections: this.#corrections, reuses: this.#reuses }),
      issues: this.#issues.map(({ issue }) => issue),
    };
  }

  /** Cuts a draw down to one of its numbers. `count` stays, because the advice for a number from a batch differs. */
  #singleIssue({ draw, changes, counter, full_number: fullNumber }: CounterUse): Issue {
    const issue = this.#toIssue(draw);
    return {
      ...issue,
      ranges: [{ first: counter, last: counter }],
      firstFullNumber: fullNumber,
      lastFullNumber: fullNumber,
      count: draw.kind === "drawn" || draw.kind === "takenOver" ? issue.count : 1,
      documentRef: [draw, ...changes].findLast((record) => record.document_ref)?.document_ref ?? "",
      isConfirmation: draw.kind === "confirmed",
    };
  }

  #isBeforeList({ time }: { readonly time: string }): boolean {
    return Date.parse(time) < this.#asOfMs;
  }
}

function slotsOf(record: AuditEntry): Generator<Slot> {
  return slotsIn(parseIssue(record), record.step);
}

function* slotsIn({ period, scopeKey, epoch, ranges }: Issue, step = 1): Generator<Slot> {
  for (const { first, last } of ranges) {
    for (let counter = first; counter <= last; counter += step) yield { period, scopeKey, epoch, counter };
  }
}

/** Describes a slot's latest use as the list of gaps does; undefined if a document carries the number. */
function endOf({ state, counter, draw, changes }: CounterUse): Ended | undefined {
  if (state === "issued" || state === "confirmed") return undefined;
  const { period, scopeKey, epoch } = parseIssue(draw);
  const slot = { period, scopeKey, epoch, first: counter, last: counter };
  const { kind, time, reason, limit_ms: limitMs = 0 } = changes.findLast((one) => one.kind !== "dateCorrected") ?? draw;
  if (state !== "released" || kind !== "reserved") return { ...slot, reason: reason || state, time };
  return { ...slot, reason: RESERVATION_EXPIRED, time: new Date(Date.parse(time) + limitMs).toISOString() };
}
