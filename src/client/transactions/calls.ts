import type {
  ConfirmBatchOptions,
  ConfirmOptions,
  DrawOptions,
  IssuedNumber,
  NumberName,
  ReleaseOptions,
  UnconfirmedOptions,
  VoidOptions,
} from "../generated/options.js";
import type { DrawnBatch, DrawnNumber, UnconfirmedPage } from "../generated/records.js";
import type { CallOptions } from "../transport.js";

/** The calls that `FolioTransactions` makes. Both clients, an embedded node and `TestFolio` have them. */
export interface TransactionCalls {
  next(prefix: string, options: DrawOptions): Promise<DrawnNumber>;
  find(prefix: string, documentRef: string, options: CallOptions): Promise<DrawnBatch | undefined>;
  unconfirmed(prefix: string, options: UnconfirmedOptions): Promise<UnconfirmedPage>;
  confirm(number: NumberName, options: ConfirmOptions): Promise<unknown>;
  confirmBatch(numbers: readonly IssuedNumber[], options: ConfirmBatchOptions): Promise<unknown>;
  release(number: NumberName, options: ReleaseOptions): Promise<unknown>;
  void(number: NumberName, options: VoidOptions): Promise<unknown>;
}

/** How one database's numbers reach Folio. */
export interface Caller {
  readonly folio: TransactionCalls;
  readonly clientId: string;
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
