/** Confirming, releasing and voiding numbers, and correcting their dates (docs/documents.md). */

import type { Confirm, Release, Void } from "../../../../src/sequence/command.js";
import type { CorrectDate } from "../../../../src/sequence/commands/correct-date.js";
import {
  type Books,
  type Call,
  expectSame,
  findSeries,
  type Holding,
  insist,
  isNewest,
  isValid,
  NEW_SERIES_LEVEL,
  periodOf,
  type Reasons,
  type Series,
  same,
  type Ticket,
} from "./books.js";
import { daysBetween, daysOfPeriod, fiscalStart, includes, isDate } from "./calendar.js";
import { forgetDate, forgetExpired, isRemembered, REUSE_IN_ORDER_LEVEL, rememberDate } from "./date-order.js";
import { isSameDocument } from "./documents.js";
import { Key } from "./draws.js";
import { hasText } from "./letters.js";
import { admit, dateReasons, issueNext, scopeText, textsOf } from "./numbers.js";
import { isGrantedOn, isInRangeInUse } from "./ranges.js";
import { siteReasons } from "./site-keys.js";

type Settling = Call<Confirm | Release | Void>;
type Naming = Pick<Settling | Call<CorrectDate>, "command" | "rest">;

const OUTCOMES = { confirm: "confirmed", release: "released", void: "void" } as const;
const CAN_BECOME: Readonly<Record<Holding["state"], readonly string[]>> = {
  issued: ["confirmed", "released", "void"],
  reserved: ["confirmed", "released", "void"],
  confirmed: ["void"],
  released: ["void"],
  void: [],
};

export function judgeSettlement(books: Books, call: Settling): void {
  const { command } = call;
  if (command.kind === "void" || command.reservation === "") {
    judgeNumber(books, call);
    return;
  }
  const ticket = books.tickets.find(
    ({ id, request }) => id === command.reservation && request.prefix === command.prefix,
  );
  if (ticket === undefined) books.wasAccepted(call, { "NOT_FOUND: there is no such reservation": true });
  else if (command.counter !== undefined) judgeOneOfTicket(books, call, ticket);
  else if (ticket.settled !== undefined) judgeTicketAgain(books, call, ticket.settled);
  else if (ticket.request.late) judgeLateTicket(books, call, ticket);
  else judgeTicket(books, call, ticket);
}

function isRepeat({ result }: Call): boolean {
  return "repeated" in result && result.repeated;
}

function documentOf({ command }: Settling): string {
  return command.kind === "confirm" ? command.documentRef.trim() : "";
}

/** Why reserved numbers can't be confirmed for the call's document. */
function documentReasons(books: Books, call: Settling): Reasons {
  const { kind, prefix } = call.command;
  const isRequired = kind === "confirm" && books.sequence(prefix)?.settings.documentRequired === true;
  return {
    "VALIDATION_ERROR: it names no document": isRequired && documentOf(call) === "",
    "CONFLICT: the document has a number": books.document(prefix, documentOf(call)) !== undefined,
  };
}

/**
 * Whether a released number may be drawn again. It stays a gap if the sequence no longer has its period, if another
 * series may have issued the same full number, or if a lost draw may already have reused it.
 */
function isReusable({ counter, series: { sequence, period, firstAfterRestore, imported } }: Holding): boolean {
  if (Number.isFinite(firstAfterRestore) && (counter < firstAfterRestore || imported.has(counter))) return false;
  const { settings, datedYears, floor } = sequence;
  if (!hasText(settings, counter)) return false;
  const { first } = daysOfPeriod(period.replace(/-FY\d+$/, ""), settings);
  const isAboveFloor = first > floor.lastDate || counter > floor.counter;
  return settings.gapPolicy === "reuse" && periodOf(first, settings, datedYears) === period && isAboveFloor;
}

function settle(books: Books, call: Settling, holdings: readonly Holding[], ticket?: Ticket): void {
  const to = OUTCOMES[call.command.kind];
  const counters = (numbers: readonly { readonly counter: number }[]) => numbers.map(({ counter }) => counter).join();
  insist(counters(call.numbers) === counters(holdings), `settled ${counters(call.numbers)}, not ${counters(holdings)}`);
  if (ticket !== undefined || call.rest !== undefined)
    expectSame(call, "texts", textsOf(call.numbers), textsOf(holdings));
  const { result } = call;
  for (const { series } of holdings) {
    const settled = "scopeKey" in result ? [result.period, result.scopeKey, result.epoch] : [];
    same("series", settled, [series.period, series.scopeKey, series.epoch]);
  }
  const changed = holdings.filter((holding) => books.stateOf(holding) !== to);
  expectSame(call, "repeated", isRepeat(call), changed.length === 0);
  for (const holding of changed) {
    insist(CAN_BECOME[books.stateOf(holding)].includes(to), `${holding.text} went from ${holding.state} to ${to}`);
    holding.series.sequence.changes.push({ date: holding.date, call });
    if (to !== "confirmed") endDate(books, holding, to);
    holding.state = to;
    holding.changedBy = call;
    holding.isReusable = isReusable(holding) && isInRangeInUse(holding.series, holding.counter);
  }
  if (ticket === undefined || changed.length === 0) return;
  books.giveToDocument(ticket.request.prefix, documentOf(call), { holdings, scope: scopeText(ticket.request.scope) });
}

/** A released number no longer blocks a chronological series. A void one does, unless it was dated ahead. */
function endDate(books: Books, holding: Holding, to: "released" | "void"): void {
  const { series, date } = holding;
  const isAhead = date > books.today(series.sequence);
  const isKept = holding.state !== "released" && holding.expiry !== "forgotten";
  if (isKept && (isAhead || (books.level >= REUSE_IN_ORDER_LEVEL && isRemembered(holding)))) {
    if (to === "void" && !isAhead && books.stateOf(holding) !== "released")
      rememberDate(books, series, date, "voidDates");
    forgetDate(series, date);
  }
  if (isAhead) limitLastDate(books, holding);
}

function judgeNumber(books: Books, call: Settling): void {
  const { command } = call;
  const { period, scopeKey, counter = -1 } = command;
  const key = command.kind === "release" ? new Key(books, command, [period, scopeKey, counter]) : undefined;
  const { holding, ...named } = findNamed(books, call);
  if (key?.use !== undefined || (key?.isUncertain && key.candidates.length > 0 && isRepeat(call))) {
    if (books.wasAccepted(call, { "IDEMPOTENCY_MISMATCH: the key stands for another request": key.isMismatch })) {
      insist(isRepeat(call), "a retry released the number again");
    }
    return;
  }
  const state = holding && books.stateOf(holding);
  const to = OUTCOMES[command.kind];
  const isFrozen = holding?.series.sequence.closedDays.get(holding.date) === "hard";
  const must: Reasons = {
    ...named.must,
    ...key?.reasons,
    ...siteReasons(books, command),
    "CONFLICT: its state can't change that way": state !== undefined && state !== to && !CAN_BECOME[state].includes(to),
    "CONFLICT: its day is hard-closed": isFrozen && state !== to && state !== "reserved" && to !== "confirmed",
    "VALIDATION_ERROR: only a reservation is confirmed for a document": documentOf(call) !== "",
    ...(state === "reserved" && documentReasons(books, call)),
  };
  const may = { ...key?.doubts, ...named.may };
  if (!books.wasAccepted(call, must, may)) return;
  insist(holding !== undefined, "settled a number that was never issued");
  settle(books, call, [holding]);
  key?.store({});
}

/** The uses of the number that a call names: by its text or counter through REST, or else by its slot. */
function usesNamed(books: Books, { command, rest }: Naming): readonly Holding[] {
  const { prefix, period, scopeKey, counter, fullNumber, messageId } = command;
  const all = books.holdings(prefix);
  if (rest !== undefined && fullNumber !== "") return all.filter(({ text }) => text === fullNumber);
  const uses = all.filter(
    (item) => item.counter === counter && item.series.period === period && item.series.scopeKey === scopeKey,
  );
  if (rest === undefined) {
    const { epoch = findSeries(books.sequence(prefix), period, scopeKey)?.epoch } = command;
    return uses.filter(({ series }) => series.epoch === epoch);
  }
  const valid = uses.filter(({ series }) => isValid(series));
  const meant = valid.find((candidate) => candidate.drawId === messageId && isNewest(candidate));
  if (meant !== undefined) return valid.filter(({ series }) => series === meant.series);
  const sinceForce = valid.filter(({ series }) => !series.precedesForce);
  return sinceForce.length > 0 ? sinceForce : valid;
}

function findNamed(books: Books, call: Naming) {
  const { command, rest } = call;
  const { prefix, period, scopeKey, messageId, epoch } = command;
  const uses = usesNamed(books, call);
  const holding = uses.at(-1);
  const isOfAnotherDraw = holding !== undefined && messageId !== "" && holding.drawId !== messageId;
  const isNamedEpoch = (one: Series) => one.period === period && one.scopeKey === scopeKey && one.epoch === epoch;
  const hasEpoch =
    epoch === undefined || books.sequence(prefix)?.epochs.some((epoch) => isNamedEpoch(epoch) && isValid(epoch));
  const must: Reasons = {
    "NOT_FOUND: the number was never issued": holding === undefined,
    "NOT_FOUND: there is no such sequence": books.sequence(prefix) === undefined,
    "CONFLICT: it belongs to another draw": isOfAnotherDraw && (rest !== undefined || uses.length > 1),
    "CONFLICT: its counter was drawn again with another text": holding !== undefined && !isNewest(holding),
    "CONFLICT: a forced reset or a deletion has followed": holding ? !isValid(holding.series) : !hasEpoch,
    "CONFLICT: two series have this counter":
      command.fullNumber === "" && uses.some(({ series }) => series !== holding?.series),
    "CONFLICT: the same release was made before, and the number was drawn again":
      rest !== undefined && command.kind === "release" && messageId === "" && isReleasedAgain(books, command, uses),
  };
  // Apply only has to check the draw once the number was reused.
  const may: Reasons = { "CONFLICT: it names another draw": isOfAnotherDraw };
  return { holding, must, may };
}

function isReleasedAgain(books: Books, { provenance, reason }: Release, uses: readonly Holding[]): boolean {
  const [before, now] = [uses.at(-2)?.changedBy.command, uses.at(-1)];
  if (before?.kind !== "release" || now === undefined || books.stateOf(now) === "released") return false;
  return before.provenance.principal === provenance.principal && before.reason === reason;
}

export function planCorrection(books: Books, call: Pick<Call<CorrectDate>, "command" | "level" | "rest">) {
  const { command } = call;
  const { prefix, documentDate: date } = command;
  const sequence = books.sequenceOrNew(prefix);
  const { closedDays } = sequence;
  const { holding, ...named } = findNamed(books, call);
  const pastYears = sequence.forms.slice(0, -1).filter(({ settings }) => settings.resetRule === "yearly");
  const mayMixUpYears = call.level < 9 && new Set(pastYears.map(({ settings }) => fiscalStart(settings))).size > 1;
  const must: Reasons = {
    ...named.must,
    "VALIDATION_ERROR: its date doesn't exist": !isDate(date),
    "CONFLICT: the number is not in use":
      holding !== undefined &&
      !["issued", "confirmed", ...(call.level >= REUSE_IN_ORDER_LEVEL ? ["void"] : [])].includes(
        books.stateOf(holding),
      ),
    ...(holding !== undefined &&
      holding.date !== date &&
      isDate(date) && {
        ...dateReasons(books, command, { sequence, date }, date),
        "CONFLICT: its range is not valid on the date": !isGrantedOn(sequence.settings, holding.counter, date),
        "CONFLICT: the old or the new day is closed": closedDays.has(holding.date) || closedDays.has(date),
        "VALIDATION_ERROR: its date is too far back": call.level >= NEW_SERIES_LEVEL && isFarBack(books, holding, date),
        "CONFLICT: the date is in another period":
          !mayMixUpYears && !includes(daysOfPeriod(holding.series.period, holding.settings), date),
      }),
  };
  const may: Reasons = { ...named.may, "CONFLICT: an older level may check another fiscal year": mayMixUpYears };
  return { holding, must, may };
}

export function judgeCorrection(books: Books, call: Call<CorrectDate>): void {
  const { result } = call;
  const { prefix, documentDate: date } = call.command;
  const sequence = books.sequenceOrNew(prefix);
  const { holding, must, may } = planCorrection(books, call);
  if (!books.wasAccepted(call, must, may)) return;
  insist(holding !== undefined && result.kind === "dateCorrected", "corrected a number that was never issued");
  const isChanged = holding.date !== date;
  same("old date, changed", [result.oldDocumentDate, result.earlier.length > 0], [holding.date, isChanged]);
  if (!isChanged) return;
  sequence.changes.push({ date, call }, { date: holding.date, call });
  const { series } = holding;
  const { memory } = series;
  const newest = findSeries(sequence, series.period, series.scopeKey) ?? series;
  forgetExpired(books, newest);
  memory.isInOrder = false;
  for (const [day, counter] of series === newest ? memory.highestBefore : []) {
    if (day > date) memory.highestBefore.set(day, Math.max(counter, holding.counter));
  }
  if (holding.state === "void") {
    if (date <= books.today(sequence)) rememberDate(books, series, date, "voidDates");
    forgetDate(series, holding.date, "voidDates");
  } else if (memory.recentDates !== undefined) {
    rememberDate(books, series, date);
    forgetDate(series, holding.date);
  } else {
    limitLastDate(books, holding);
    if (date > memory.lastDate) memory.lastDate = date;
  }
  holding.date = date;
}

/**
 * Called when a number is corrected, released or voided. If it was the series' last and was dated in the future, lowers
 * the earliest allowed date to today. The previous number's date would be exact, but isn't stored.
 */
function limitLastDate(books: Books, { series, counter }: Holding): void {
  const { sequence, memory } = series;
  const isLast = series === findSeries(sequence, series.period, series.scopeKey) && counter === series.runEnd;
  if (!isLast || books.level < NEW_SERIES_LEVEL || memory.recentDates !== undefined) return;
  const today = books.today(sequence);
  if (memory.lastDate > today) memory.lastDate = today;
}

function isFarBack(books: Books, { series, counter, date: oldDate }: Holding, date: string): boolean {
  const { anyDate, daysBack } = series.sequence.settings;
  const limit = series.imported.has(counter) ? 36_525 : Math.max(3653, daysBack);
  return !anyDate && daysBetween(date, oldDate) > limit && daysBetween(date, books.today(series.sequence)) > limit;
}

function isGone(books: Books, { holdings: [first], request }: Ticket): boolean {
  const sequence = books.sequence(request.prefix);
  return sequence === undefined || (first !== undefined && !isValid(first.series));
}

function judgeTicketAgain(books: Books, call: Settling, settled: NonNullable<Ticket["settled"]>): void {
  const { to, document, holdings } = settled;
  const isVoid = ({ state, series }: Holding) => state === "void" && isValid(series);
  const must: Reasons = {
    "CONFLICT: it was settled differently":
      to !== OUTCOMES[call.command.kind] || !isSameDocument(document, documentOf(call), call.level),
    "CONFLICT: a number is void": to === "confirmed" && holdings.some(isVoid),
  };
  if (!books.wasAccepted(call, must)) return;
  insist(isRepeat(call), "a reservation was settled twice");
  if (to === "confirmed") expectSame(call, "texts", textsOf(call.numbers), textsOf(holdings));
}

function judgeLateTicket(books: Books, call: Settling, ticket: Ticket): void {
  const gone = { "CONFLICT: its sequence was deleted": isGone(books, ticket) };
  if (call.command.kind === "release") {
    if (books.wasAccepted(call, gone)) ticket.settled = { to: "released", document: "", holdings: [] };
    return;
  }
  const wanted = { ...ticket.request, contiguous: true };
  const must: Reasons = {
    ...gone,
    ...documentReasons(books, call),
    "CONFLICT: it has expired": ticket.expiresAt <= books.steadyTime,
  };
  const target = admit(books, call, wanted, must, {});
  if (target === undefined) return;
  const holdings = issueNext(books, call, target, wanted, { state: "confirmed", expiresAt: 0 });
  books.giveToDocument(wanted.prefix, documentOf(call), { holdings, scope: scopeText(wanted.scope) });
  ticket.holdings = holdings;
  ticket.settled = { to: "confirmed", document: documentOf(call), holdings };
}

function judgeTicket(books: Books, call: Settling, ticket: Ticket): void {
  const to = OUTCOMES[call.command.kind];
  const hasExpired = ticket.expiresAt <= books.steadyTime;
  const open = ticket.holdings.filter((holding) => books.stateOf(holding) === "reserved");
  const must: Reasons = {
    "CONFLICT: its counter has started over": isGone(books, ticket),
    "CONFLICT: it has expired": hasExpired && to === "confirmed",
    "CONFLICT: its numbers were settled one by one": !hasExpired && open.length === 0,
    ...documentReasons(books, call),
  };
  if (!books.wasAccepted(call, must)) return;
  if (hasExpired) insist(isRepeat(call), "an expired reservation changed numbers");
  else settle(books, call, open, ticket);
  ticket.settled = { to, document: documentOf(call), holdings: open };
}

function judgeOneOfTicket(books: Books, call: Settling, ticket: Ticket): void {
  const { command } = call;
  const to = OUTCOMES[command.kind];
  const holding = ticket.holdings.find(({ counter }) => counter === command.counter);
  const state = holding && books.stateOf(holding);
  const document = books.document(command.prefix, documentOf(call));
  const isOfAnotherDraw = documentOf(call) !== "" && !document?.holdings.some((candidate) => candidate === holding);
  const must: Reasons = {
    "CONFLICT: its counter has started over": isGone(books, ticket),
    "VALIDATION_ERROR: a late reservation has no numbers yet": ticket.holdings.length === 0,
    "NOT_FOUND: the reservation has no such number": ticket.holdings.length > 0 && holding === undefined,
    "CONFLICT: the number is no longer reserved": state !== undefined && state !== "reserved" && state !== to,
    "CONFLICT: it was confirmed for another document": state === "confirmed" && isOfAnotherDraw,
    ...(state === "reserved" && documentReasons(books, call)),
  };
  if (!books.wasAccepted(call, must)) return;
  insist(holding !== undefined, "settled a number of another reservation");
  settle(books, call, [holding], ticket);
}
