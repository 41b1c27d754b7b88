import type { PlainCalls } from "../generated/calls.js";
import type { IssuedNumber, UnconfirmedOptions } from "../generated/options.js";
import type { UnconfirmedPage } from "../generated/records.js";
import type { CallOptions } from "../transport.js";

/** The calls that `FolioTransactions` makes. Both clients, an embedded node and `TestFolio` have them. */
export interface TransactionCalls
  extends Pick<PlainCalls, "next" | "find" | "unconfirmed" | "confirm" | "confirmBatch" | "release" | "void"> {}

/** How one database's numbers reach Folio. */
export interface Caller {
  readonly folio: TransactionCalls;
  readonly clientId: string;
  readonly isSaved: ((number: Required<IssuedNumber>) => unknown) | undefined;
  /** The options of every call. */
  readonly limits: Pick<CallOptions, "deadlineMs">;
}

/** Starts the document id of a number that belongs to one attempt of a transaction. */
export const ATTEMPT = "attempt:";

/** Yields the entries of all pages. A page can be empty and still have a `next`. */
export async function* eachUnconfirmed({ folio, limits }: Caller, prefix: string, options: UnconfirmedOptions) {
  for (let after: string | undefined = ""; after !== undefined; ) {
    const page: UnconfirmedPage = await folio.unconfirmed(prefix, { ...limits, ...options, after, limit: 1000 });
    yield* page.numbers;
    after = page.next;
  }
}
