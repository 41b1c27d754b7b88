import type { ConfirmBatchRequest, ConfirmBatchResponse } from "../../generated/sequentialid/sequential_id.js";
import { FolioError } from "../error.js";

/** A node settles this many numbers at once, so a longer list would only make its callers wait. */
const NUMBERS_MAX = 100;

/** Taken at load time, so that a test's fake timers don't stop confirms. */
const { setImmediate } = globalThis;

type Send = (request: ConfirmBatchRequest, leftMs: number) => Promise<ConfirmBatchResponse>;

interface Terms {
  readonly authorization: string | undefined;
  readonly deadlineMs: number;
  /** The part of the deadline that is left after getting the token. */
  readonly leftMs: number;
}

interface Group {
  readonly numbers: ConfirmBatchRequest["numbers"];
  readonly response: Promise<ConfirmBatchResponse>;
}

/**
 * Joins the confirms of transactions that commit in one turn of the event loop, because a call costs the nodes far more
 * than a number in it.
 */
export class SharedConfirms {
  /** The groups that aren't sent yet. */
  readonly #open = new Map<string, Group>();

  /** @param request must be safe to repeat */
  async confirm(request: ConfirmBatchRequest, terms: Terms, send: Send): Promise<ConfirmBatchResponse> {
    const { numbers } = request;
    const endsAt = performance.now() + terms.leftMs;
    const sendList = (list: Group["numbers"]) =>
      send({ ...request, numbers: list }, Math.max(1, endsAt - performance.now()));
    const key = keyOf(request, terms);
    const open = this.#open.get(key);
    const group = open && open.numbers.length + numbers.length <= NUMBERS_MAX ? open : this.#start(key, sendList);
    const end = group.numbers.push(...numbers);
    try {
      return { results: (await group.response).results.slice(end - numbers.length, end) };
    } catch (error) {
      if (group.numbers.length === numbers.length || isOutage(error)) throw error;
      // The rejection may be about another transaction's number.
      return sendList(numbers);
    }
  }

  #start(key: string, send: (numbers: Group["numbers"]) => Group["response"]): Group {
    const numbers: Group["numbers"] = [];
    const response = new Promise((resolve) => setImmediate(resolve)).then(() => {
      if (this.#open.get(key) === group) this.#open.delete(key);
      return send(numbers);
    });
    const group: Group = { numbers, response };
    this.#open.set(key, group);
    return group;
  }
}

function keyOf({ numbers: _, ...author }: ConfirmBatchRequest, { authorization, deadlineMs, leftMs }: Terms): string {
  // A group has its first member's time. One that waited long for its token mustn't make the others time out.
  const tenthsLeft = Math.round((10 * leftMs) / deadlineMs);
  return JSON.stringify([author, authorization, deadlineMs, tenthsLeft]);
}

/** Whether the error says nothing about the numbers. After an unknown outcome, a retry's rejection is the cause. */
function isOutage(error: unknown): boolean {
  if (!(error instanceof FolioError)) return true;
  if (error.code === "OUTCOME_UNKNOWN") return isOutage(error.cause);
  return error.code === "NOT_EXECUTED" || error.code === "RATE_LIMIT_EXCEEDED" || error.code === "UNAUTHENTICATED";
}
