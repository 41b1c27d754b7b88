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
  type Reasons,
  type Ticket,
  wasAccepted,
} from "./books.js";
import { isDate, periodName } from "./calendar.js";
import { Key } from "./draws.js";
import { admit, dateReasons, issueNext, scopeText, textsOf } from "./numbers.js";

type Settling = Call<Confirm | Release | Void>;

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
  if (ticket === undefined) wasAccepted(call, { "there is no such reservation": true });
  else if (command.counter !== undefined) judgeOneOfTicket(books, call, ticket);
  else if (ticket.settled !== undefined) judgeTicketAgain(call, ticket.settled);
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
    "it names no document": isRequired && documentOf(call) === "",
    "the document has a number": books.document(prefix, documentOf(call)) !== undefined,
  };
}

function settle(books: Books, call: Settling, holdings: readonly Holding[], ticket?: Ticket): void {
  const to = OUTCOMES[call.command.kind];
  const counters = (numbers: readonly { readonly counter: number }[]) => numbers.map(({ counter }) => counter).join();
  insist(counters(call.numbers) === counters(holdings), `settled ${counters(call.numbers)}, not ${counters(holdings)}`);
  if (ticket !== undefined) expectSame(call, "texts", textsOf(call.numbers), textsOf(holdings));
  const changed = holdings.filter((holding) => books.stateOf(holding) !== to);
  expectSame(call, "repeated", isRepeat(call), changed.length === 0);
  for (const holding of changed) {
    insist(CAN_BECOME[books.stateOf(holding)].includes(to), `${holding.text} went from ${holding.state} to ${to}`);
    holding.state = to;
    holding.isReusable = holding.series.sequence.settings.gapPolicy === "reuse";
  }
  if (ticket === undefined || changed.length === 0) return;
  books.giveToDocument(ticket.request.prefix, documentOf(call), { holdings, scope: scopeText(ticket.request.scope) });
}

function judgeNumber(books: Books, call: Settling): void {
  const { command } = call;
  const { period, scopeKey, counter = -1, messageId } = command;
  const key = command.kind === "release" ? new Key(books, command, [period, scopeKey, counter]) : undefined;
  const series = findSeries(books.sequence(command.prefix), period, scopeKey);
  const holding = series?.slots.get(counter);
  if (key?.use !== undefined || (key?.isUncertain && key.candidates.length > 0 && isRepeat(call))) {
    if (wasAccepted(call, { "the key stands for another request": key.isMismatch })) {
      insist(isRepeat(call), "a retry released the number again");
    }
    return;
  }
  const state = holding && books.stateOf(holding);
  const to = OUTCOMES[command.kind];
  const isFrozen = series?.sequence.closedDays.get(holding?.date ?? "") === "hard";
  const owner = ownerReasons(holding, messageId);
  const must = {
    ...owner.must,
    "its state can't change that way": state !== undefined && state !== to && !CAN_BECOME[state].includes(to),
    "its day is closed for good": isFrozen && state !== to && state !== "reserved" && to !== "confirmed",
    "only a reservation is confirmed for a document": documentOf(call) !== "",
    ...(state === "reserved" && documentReasons(books, call)),
  };
  const may = { ...key?.doubts(call), ...owner.may };
  if (!wasAccepted(call, must, may)) return;
  insist(holding !== undefined, "settled a number that was never issued");
  settle(books, call, [holding]);
  key?.store({});
}

/** A call may name the draw that it expects the number to belong to. Folio only has to check that once the number was reused. */
function ownerReasons(holding: Holding | undefined, messageId: string): { must: Reasons; may: Reasons } {
  const { series, counter, drawId } = holding ?? {};
  const isOthers = messageId !== "" && drawId !== messageId;
  const lives = series?.sequence.holdings.filter((one) => one.series === series && one.counter === counter) ?? [];
  return {
    must: {
      "the number was never issued": holding === undefined,
      "it belongs to a later draw": isOthers && lives.length > 1,
    },
    may: { "it names another draw": isOthers },
  };
}

export function judgeCorrection(books: Books, call: Call<CorrectDate>): void {
  const { prefix, period, scopeKey, counter, messageId, documentDate: date } = call.command;
  const sequence = books.sequenceOrNew(prefix);
  const { settings, closedDays, isRedefined } = sequence;
  const holding = findSeries(sequence, period, scopeKey)?.slots.get(counter);
  const owner = ownerReasons(holding, messageId);
  const must = {
    ...owner.must,
    "its date doesn't exist": !isDate(date),
    "the number is not in use": holding !== undefined && !["issued", "confirmed"].includes(books.stateOf(holding)),
    ...(holding !== undefined &&
      holding.date !== date &&
      isDate(date) && {
        ...dateReasons(books, call, { sequence, date }, date),
        "the old or the new day is closed": closedDays.has(holding.date) || closedDays.has(date),
        "the date is in another period": !isRedefined && periodName(date, settings) !== period,
      }),
  };
  if (!wasAccepted(call, must, { ...owner.may, "its series may follow an earlier rule": isRedefined })) return;
  insist(holding !== undefined, "corrected a number that was never issued");
  if (holding.date !== date && date > holding.series.lastDate) holding.series.lastDate = date;
  holding.date = date;
}

function isGone(books: Books, { holdings: [first], request }: Ticket): boolean {
  const sequence = books.sequence(request.prefix);
  return sequence === undefined || (first !== undefined && (first.series.isOver || first.series.sequence !== sequence));
}

function judgeTicketAgain(call: Settling, settled: NonNullable<Ticket["settled"]>): void {
  const { to, document, holdings } = settled;
  const must = {
    "it was settled differently": to !== OUTCOMES[call.command.kind] || document !== documentOf(call),
    "a number is void": to === "confirmed" && holdings.some((one) => one.state === "void" && !one.series.isOver),
  };
  const isOld = holdings.some(({ series }) => series.isOver || series.sequence.isDeleted);
  if (!wasAccepted(call, isOld ? {} : must, { "its counter has started over": isOld })) return;
  insist(isRepeat(call), "a reservation was settled twice");
  if (to === "confirmed") expectSame(call, "texts", textsOf(call.numbers), textsOf(holdings));
}

function judgeLateTicket(books: Books, call: Settling, ticket: Ticket): void {
  const gone = { "its sequence was deleted": isGone(books, ticket) };
  if (call.command.kind === "release") {
    if (wasAccepted(call, gone)) ticket.settled = { to: "released", document: "", holdings: [] };
    return;
  }
  const wanted = { ...ticket.request, contiguous: true };
  const must = { ...gone, ...documentReasons(books, call), "it has expired": ticket.expiresAt <= books.steadyTime };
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
  const must = {
    "its counter has started over": isGone(books, ticket),
    "it has expired": hasExpired && to === "confirmed",
    "its numbers were settled one by one": !hasExpired && open.length === 0,
    ...documentReasons(books, call),
  };
  if (!wasAccepted(call, must)) return;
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
  const isOthers = documentOf(call) !== "" && !document?.holdings.some((one) => one === holding);
  const must = {
    "its counter has started over": isGone(books, ticket),
    "the reservation has no such number": holding === undefined,
    "the number is no longer reserved": state !== "reserved" && state !== to,
    "it was confirmed for another document": state === "confirmed" && isOthers,
    ...(state === "reserved" && documentReasons(books, call)),
  };
  if (!wasAccepted(call, must)) return;
  insist(holding !== undefined, "settled a number of another reservation");
  settle(books, call, [holding], ticket);
}
