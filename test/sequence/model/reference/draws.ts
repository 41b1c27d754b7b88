/**
 * The reference's checks for draws and reservations, and for their retries by key, lane or document
 * (docs/documents.md).
 */
import type { Draw, Release, Reserve } from "../../../../src/sequence/command.js";
import {
  type Books,
  type Call,
  expectSame,
  type Grant,
  insist,
  type KeyUse,
  MANUAL_LEVEL,
  type Reasons,
  type Ticket,
} from "./books.js";
import { isSameDocument, spellings } from "./documents.js";
import { forbidsGaps } from "./formats.js";
import { admit, issueNext, malformedReasons, scopeText, textsOf } from "./numbers.js";

const LANE_KEY = /^~(.+)~(\d+)~.+$/;
export const LANE_LEVEL = 6;
const HOUR_MS = 3_600_000;

const hourOf = (time: number) => time - (time % HOUR_MS);

/** The keys that count towards the limit. Those that expired in the current hour still do. */
export function keysInUse({ countedKeys, steadyTime }: Books): readonly KeyUse[] {
  return [...countedKeys].filter(({ expiresAt }) => hourOf(expiresAt) >= hourOf(steadyTime));
}

/** What the reference knows about a call's idempotency key. */
export class Key {
  readonly #books: Books;
  readonly #name: string;
  readonly #lane: { readonly name: string; readonly turn: number } | undefined;
  readonly #request: string;
  readonly #documentRef: string;
  /** Below level 6, a lane key was stored as an ordinary key. Until those expire, it could be either kind. */
  readonly #mayPredateLanes: boolean;
  readonly isGiven: boolean;

  /** @param request the fields that a retry must repeat, apart from its document */
  constructor(books: Books, command: Draw | Reserve | Release, request: readonly unknown[]) {
    const key = (command.idempotencyKey ?? "").replace(/^"(.*)"$/, "$1");
    const { principal } = command.provenance;
    const [, lane, turn] = (command.kind === "draw" && LANE_KEY.exec(key)) || [];
    this.#books = books;
    this.#name = `${principal} ${command.prefix} ${key}${lane === undefined ? "" : " lane"}`;
    this.#mayPredateLanes =
      LANE_KEY.test(key) && (books.level < LANE_LEVEL || books.steadyTime < books.lanelessKeysEnd);
    this.#lane = lane === undefined ? undefined : { name: `${principal} ${lane}`, turn: Number(turn) };
    this.#request = JSON.stringify([command.kind, ...request]);
    this.#documentRef = command.kind === "draw" ? command.documentRef : "";
    this.isGiven = key !== "";
  }

  get #uses(): readonly KeyUse[] {
    return (this.#books.keys.get(this.#name) ?? []).filter(({ expiresAt }) => expiresAt > this.#books.steadyTime);
  }

  get #laneRow() {
    const row = this.#books.lanes.get(this.#lane?.name ?? "");
    return row !== undefined && row.use.expiresAt > this.#books.steadyTime ? row : undefined;
  }

  get isUncertain(): boolean {
    return this.#mayPredateLanes || this.#uses.some((use) => use.isUncertain && this.#isInUse(use));
  }

  /** The earlier call that used this key, if the cluster certainly still remembers it. */
  get use(): KeyUse | undefined {
    if (this.isUncertain) return undefined;
    const lane = this.#laneRow;
    const use = this.#lane === undefined ? this.#uses.at(-1) : lane?.key === this.#name ? lane.use : undefined;
    return use !== undefined && this.#isInUse(use) ? use : undefined;
  }

  /** Every use that a replay could refer to. */
  get candidates(): readonly KeyUse[] {
    return (this.#books.keys.get(this.#name) ?? []).filter((use) => this.#repeats(use));
  }

  #repeats({ request, documentRef }: KeyUse): boolean {
    return request === this.#request && isSameDocument(documentRef, this.#documentRef, this.#books.level);
  }

  get isMismatch(): boolean {
    return this.use !== undefined && !this.#repeats(this.use);
  }

  get #isStaleTurn(): boolean {
    if (this.#lane === undefined || this.isUncertain) return false;
    const row = this.#laneRow;
    return row === undefined ? this.#lane.turn > 1 : this.#lane.turn <= row.turn;
  }

  get isLane(): boolean {
    return this.#lane !== undefined && this.#books.level >= LANE_LEVEL;
  }

  /** Whether storing this key would exceed the cluster's limit on idempotency keys. */
  get #lacksRoom(): "yes" | "no" | "maybe" {
    const counted = keysInUse(this.#books);
    const { keysMax } = this.#books.cluster;
    if (!this.isGiven || counted.length < keysMax) return "no";
    if (this.isUncertain) return "maybe";
    if (this.#laneRow !== undefined) return "no";
    return counted.filter(({ isUncertain }) => !isUncertain).length < keysMax ? "maybe" : "yes";
  }

  /** Why a call that is not a retry is rejected. */
  get reasons(): Reasons {
    return {
      "OUTCOME_UNKNOWN: its lane has moved on": this.#isStaleTurn,
      "NOT_EXECUTED: there is no room for its key": this.#lacksRoom === "yes",
    };
  }

  /** Reasons for which the call may be rejected, but needn't be, while keys from an older level are still stored. */
  get doubts(): Reasons {
    const { keys, lanes, steadyTime } = this.#books;
    const name = this.#name.replace(/ lane$/, "");
    const uses = [name, `${name} lane`].flatMap((item) => keys.get(item) ?? []);
    const mayBeInUse =
      this.isUncertain && uses.some(({ expiresAt }) => expiresAt > steadyTime || this.#mayPredateLanes);
    return {
      "IDEMPOTENCY_MISMATCH: an older level's key may be in use": mayBeInUse,
      "CONFLICT: an older level's key may be in use": mayBeInUse,
      "OUTCOME_UNKNOWN: an older level's lane may have moved on":
        this.isUncertain && (lanes.has(this.#lane?.name ?? "") || (this.#lane?.turn ?? 1) > 1),
      "NOT_EXECUTED: an older level's keys may fill the limit": this.#lacksRoom === "maybe",
    };
  }

  /** @param isOptional the call succeeds even if there is no room for its key */
  store(outcome: Pick<KeyUse, "grant" | "ticket">, isOptional = false): void {
    const books = this.#books;
    const lacksRoom = this.#lacksRoom;
    if (!this.isGiven || (isOptional && lacksRoom === "yes")) return;
    // A replay doesn't store a key that the cluster still knows, so it may expire with its earlier use.
    const mayBeSkipped = isOptional && (lacksRoom === "maybe" || this.isUncertain);
    const isUncertain = (books.level < MANUAL_LEVEL && !this.isLane) || mayBeSkipped;
    // A lane's row is kept at least until all keys from before level 6 have expired.
    const expiresAt = Math.max(books.steadyTime + books.cluster.retentionMs, this.isLane ? books.lanelessKeysEnd : 0);
    const use = { request: this.#request, documentRef: this.#documentRef, expiresAt, isUncertain, ...outcome };
    books.keys.set(this.#name, [...(books.keys.get(this.#name) ?? []), use]);
    books.countedKeys.add(use);
    if (books.level < LANE_LEVEL) books.lanelessKeysEnd = Math.max(books.lanelessKeysEnd, hourOf(expiresAt) + HOUR_MS);
    if (this.#lane === undefined || !this.isLane) return;
    const row = this.#laneRow;
    if (row !== undefined) books.countedKeys.delete(row.use);
    books.lanes.set(this.#lane.name, { turn: this.#lane.turn, key: this.#name, use });
  }

  /** A key can be used again once all the numbers of its call have been released or voided. */
  #isInUse({ grant, ticket }: KeyUse): boolean {
    if (ticket?.request.late) {
      return ticket.settled ? ticket.settled.to === "confirmed" : ticket.expiresAt > this.#books.steadyTime;
    }
    if (ticket?.holdings.some(({ series }) => series.sequence.isDeleted)) return false;
    const numbers = grant ?? ticket;
    return numbers === undefined || this.#books.held(numbers).length > 0;
  }
}

function isPartlyLost(books: Books, grant: Pick<Grant, "holdings">): boolean {
  return books.held(grant).length < grant.holdings.length;
}

function isReplay({ result }: Call): boolean {
  return "replayed" in result && result.replayed;
}

/** Checks that a replay returned exactly the numbers of one of `grants`, and that this grant still holds them all. */
function checkReplay<One extends Pick<Grant, "holdings">>(
  books: Books,
  call: Call,
  grants: readonly (One | undefined)[],
): One | undefined {
  const texts = textsOf(call.numbers).join();
  const grant = grants.find(
    (grant) => grant && !isPartlyLost(books, grant) && textsOf(grant.holdings).join() === texts,
  );
  insist(grant !== undefined || call.level < MANUAL_LEVEL, `replayed ${texts}, which this caller doesn't hold`);
  return grant;
}

/** Over REST, a single draw returns the date that the reference's reports use for its number. */
function checkDated(call: Call<Draw>, grant: Grant | undefined): void {
  if (call.rest === undefined || call.command.batch) return;
  expectSame(call, "date in the response", call.dated, grant?.holdings[0]?.date);
}

export function judgeDraw(books: Books, call: Call<Draw>): void {
  const { command } = call;
  const { prefix, count, batch, contiguous, documentDate } = command;
  const [scope, documentRef] = [scopeText(command.scope), command.documentRef.trim()];
  const key = new Key(books, command, [batch && [count, contiguous], scope, documentDate]);
  const document = books.document(prefix, documentRef);
  const { use } = key;
  const earlier = use === undefined ? document : use.grant;
  if (use === undefined && document === undefined && !isReplay(call)) {
    const isNamed = documentRef !== "" || !books.sequenceOrNew(prefix).settings.documentRequired;
    const must: Reasons = { ...key.reasons, "VALIDATION_ERROR: it names no document": !isNamed };
    const target = admit(books, call, command, must, key.doubts);
    if (target === undefined) return;
    const grant = { holdings: issueNext(books, call, target, command, { state: "issued", expiresAt: 0 }), scope };
    checkDated(call, grant);
    key.store({ grant });
    books.giveToDocument(prefix, documentRef, grant);
    return;
  }
  const must: Reasons = {
    ...malformedReasons(command),
    "IDEMPOTENCY_MISMATCH: the key stands for another request": key.isMismatch,
    "IDEMPOTENCY_MISMATCH: the document has another count or scope":
      earlier !== undefined && (earlier.holdings.length !== count || earlier.scope !== scope),
    "CONFLICT: some of the numbers have ended": earlier !== undefined && isPartlyLost(books, earlier),
  };
  if (!books.wasAccepted(call, must, key.isUncertain ? key.doubts : {})) return;
  insist(isReplay(call), "drew again, although its key or document has a number");
  const keyed = key.isUncertain ? key.candidates.map(({ grant }) => grant) : [earlier];
  // Below level 12, a UUID could draw once in each letter case. The key then decides which numbers are replayed.
  const isKeyed = documentRef === "" || (use !== undefined && spellings(documentRef, call.level).length > 1);
  const grant = checkReplay(books, call, isKeyed ? keyed : [document]) ?? document;
  checkDated(call, grant);
  if (use === undefined && documentRef !== "" && !key.isLane) key.store({ grant }, true);
}

export function judgeReserve(books: Books, call: Call<Reserve>): void {
  const { command } = call;
  const { count, late, documentDate, limitMs } = command;
  const key = new Key(books, command, [count, late, scopeText(command.scope), documentDate]);
  const malformed: Reasons = {
    ...malformedReasons(command),
    "VALIDATION_ERROR: a late reservation has a date": late && documentDate !== "",
  };
  const { use } = key;
  if (use !== undefined || isReplay(call)) {
    const must: Reasons = {
      ...malformed,
      "IDEMPOTENCY_MISMATCH: the key stands for another request": key.isMismatch,
      "CONFLICT: some of the numbers have ended": !late && use?.ticket !== undefined && isPartlyLost(books, use.ticket),
    };
    if (!books.wasAccepted(call, must)) return;
    const tickets = (key.isUncertain ? key.candidates : [use]).map((item) => item?.ticket);
    const ticket = tickets.find((ticket) => "messageId" in call.result && ticket?.id === call.result.messageId);
    expectSame(call, "replays its own reservation", ticket !== undefined, true);
    if (!late) checkReplay(books, call, [ticket]);
    return;
  }
  const wanted = { ...command, contiguous: false };
  const must: Reasons = {
    ...malformed,
    ...key.reasons,
    "CONFLICT: a profile forbids early reservations":
      !late && forbidsGaps(books.sequenceOrNew(command.prefix).settings),
  };
  const target = admit(books, call, wanted, must, key.doubts);
  if (target === undefined) return;
  const expiresAt = books.steadyTime + limitMs;
  insist(!late || call.numbers.length === 0, "a late reservation has numbers");
  const holdings = late ? [] : issueNext(books, call, target, wanted, { state: "reserved", expiresAt });
  const ticket: Ticket = { id: call.id, request: command, expiresAt, holdings };
  books.tickets.push(ticket);
  key.store({ ticket });
}
