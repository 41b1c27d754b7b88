import { errorText } from "../../lib/thrown.js";
import { MAY_SHARE } from "../arguments.js";
import { FolioError, type FolioErrorCode } from "../error.js";
import type { IssuedNumber } from "../generated/options.js";
import type { Caller } from "./calls.js";

/** A number that couldn't be confirmed, released or voided as it should have been. */
export interface NumberProblem {
  /**
   * "unsettled": the number is still unconfirmed, and `settle` takes care of it later.
   * "conflict": Folio and the database disagree, for example because a saved number is void. A person must check it.
   */
  readonly kind: "unsettled" | "conflict";
  readonly prefix: string;
  readonly fullNumber: string;
  readonly message: string;
  /** The error behind it, if there was one. */
  readonly cause: unknown;
}

/** One draw of a number. With its `messageId`, a call can't affect a later draw of the same number. */
export type OwnNumber = Required<IssuedNumber>;

export function problemOf(
  kind: NumberProblem["kind"],
  number: OwnNumber,
  what: string,
  cause?: unknown,
): NumberProblem {
  const { prefix, fullNumber } = number;
  const message = `${fullNumber} of ${prefix} ${what}${cause === undefined ? "" : `: ${errorText(cause)}`}`;
  return { kind, prefix, fullNumber, message, cause };
}

/** The maximum that a node accepts in one call. */
const CONFIRMS_PER_CALL = 1000;
const CALLS_AT_ONCE = 50;

const REJECTIONS: readonly FolioErrorCode[] = ["CONFLICT", "NOT_FOUND"];
/** After these, calls for the other numbers would fail too. */
const OUTAGES: readonly FolioErrorCode[] = [
  "NOT_EXECUTED",
  "OUTCOME_UNKNOWN",
  "RATE_LIMIT_EXCEEDED",
  "UNAUTHENTICATED",
];

/**
 * Confirms, releases and voids numbers, and reports each failure instead of throwing it. After an outage it makes no
 * more calls, so that a cluster that is down costs one deadline, not one for each number.
 */
export class NumberChanges {
  readonly #caller: Caller;
  readonly #report: (problem: NumberProblem) => void;
  #outage: unknown;

  constructor(caller: Caller, report: (problem: NumberProblem) => void) {
    this.#caller = caller;
    this.#report = report;
  }

  get hasStopped(): boolean {
    return this.#outage !== undefined;
  }

  /** @returns those that are now confirmed */
  async confirm<Own extends OwnNumber>(numbers: readonly Own[]): Promise<Own[]> {
    const { folio, clientId, limits } = this.#caller;
    const options = { ...limits, clientId };
    const listOptions = { ...options, [MAY_SHARE]: true };
    const confirmed: Own[] = [];
    const confirmOne = async (number: Own) => {
      const failure = await this.#try(() => folio.confirm(nameOf(number), options));
      if (failure === undefined) confirmed.push(number);
      else this.#reportFailure(number, "is saved, but couldn't be confirmed", failure);
    };
    for (const slice of slices(numbers, CONFIRMS_PER_CALL)) {
      const failure = await this.#try(() => folio.confirmBatch(slice.map(nameOf), listOptions));
      if (failure === undefined) confirmed.push(...slice);
      // The list's error doesn't give each number's cause.
      else await forEach(slice, confirmOne);
    }
    return confirmed;
  }

  async release(numbers: readonly OwnNumber[]): Promise<void> {
    const { folio, clientId, limits } = this.#caller;
    const options = { ...limits, clientId, reason: "the transaction was rolled back" };
    await forEach(numbers, async (number) => {
      const failure = await this.#try(() => folio.release(nameOf(number), options));
      // If the number belongs to another draw, it was released: by the first try of a call that had to be retried.
      const isReleased = failure === undefined || (isRejection(failure) && failure.field === "message_id");
      if (!isReleased) this.#reportFailure(number, "was rolled back, but couldn't be released", failure);
    });
  }

  /** @returns whether the number is now void */
  async void(number: OwnNumber): Promise<boolean> {
    const { folio, clientId, limits } = this.#caller;
    const options = { ...limits, clientId, reason: "no transaction saved the number" };
    const failure = await this.#try(() => folio.void(nameOf(number), options));
    if (failure !== undefined) this.#reportFailure(number, "is abandoned, but couldn't be voided", failure);
    return failure === undefined;
  }

  /** @returns why the call failed; undefined if it succeeded */
  async #try(call: () => Promise<unknown>): Promise<unknown> {
    if (this.hasStopped) return this.#outage;
    try {
      await call();
      return undefined;
    } catch (error) {
      // If a retry is rejected after an unknown outcome, the client reports OUTCOME_UNKNOWN. But these calls are
      // replayed once they took effect, so the rejection is the answer.
      if (hasCode(error, ["OUTCOME_UNKNOWN"]) && isRejection(error.cause)) return error.cause;
      if (hasCode(error, OUTAGES)) this.#outage = error;
      return error;
    }
  }

  #reportFailure(number: OwnNumber, what: string, failure: unknown): void {
    this.#report(problemOf(isRejection(failure) ? "conflict" : "unsettled", number, what, failure));
  }
}

function hasCode(error: unknown, codes: readonly FolioErrorCode[]): error is FolioError {
  return error instanceof FolioError && codes.includes(error.code);
}

function isRejection(error: unknown): error is FolioError {
  return hasCode(error, REJECTIONS);
}

export function nameOf({ prefix, fullNumber, messageId }: OwnNumber): OwnNumber {
  return { prefix, fullNumber, messageId };
}

function* slices<Item>(items: readonly Item[], size: number) {
  for (let from = 0; from < items.length; from += size) yield items.slice(from, from + size);
}

async function forEach<Item>(items: readonly Item[], call: (item: Item) => Promise<void>): Promise<void> {
  for (const slice of slices(items, CALLS_AT_ONCE)) await Promise.all(slice.map(call));
}
