// The entry point "folio-numbers/fetch": the client for runtimes that only have `fetch`.
import { importInCalls } from "./folio-calls.js";
import { PlainCalls } from "./generated/calls.js";
import type { ImportOptions, OldNumber } from "./generated/options.js";
import type { ImportedNumbers } from "./generated/records.js";
import { type FolioClientOptions, RestTransport } from "./rest/transport.js";

export { FolioError, type FolioErrorCode, type FolioErrorDetails } from "./error.js";
export type { RetryLimits } from "./failover.js";
export type * from "./generated/options.js";
export type * from "./generated/records.js";
export type { Token } from "./token.js";
export type { TransactionCalls } from "./transactions/calls.js";
export type { NumberProblem } from "./transactions/changes.js";
export type { Draws, TransactionDrawOptions } from "./transactions/draws.js";
export { FolioTransactions, type FolioTransactionsOptions } from "./transactions/folio-transactions.js";
export { ReplayError, type ReplayReason } from "./transactions/replays.js";
export type { WithDraws } from "./transactions/run.js";
export type { LookUp, NumberFate, Settlement, SettleOptions, UnsettledNumber } from "./transactions/settle.js";
export type { CallOptions } from "./transport.js";
export type { FolioClientOptions };

/** Folio over REST, with the calls, retries and errors of the gRPC client, except `events` and `exportRecords`. */
export class FolioClient extends PlainCalls<RestTransport> {
  constructor(options: FolioClientOptions) {
    super(new RestTransport(options));
  }

  /**
   * Imports numbers that another system issued. Needs the operator role. After a failure, send the whole list again:
   * nothing is imported twice.
   */
  importNumbers(prefix: string, numbers: readonly OldNumber[], options: ImportOptions): Promise<ImportedNumbers> {
    return importInCalls(this.caller, prefix, numbers, options);
  }

  /** Rejects further calls, and stops retrying those in flight. The client holds nothing open, so this is optional. */
  close(): void {
    this.caller.close();
  }
}
