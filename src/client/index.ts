// The entry point "folio-numbers": the client, without any server code.
/// <reference types="node" preserve="true" />

import type { FolioCalls as Calls } from "./folio-calls.js";

export type * from "../shop/client/folio-orders.js";
export { FolioOrders } from "../shop/client/folio-orders.js";
export { FolioError, type FolioErrorCode, type FolioErrorDetails } from "./error.js";
export type { RetryLimits } from "./failover.js";
export { FolioClient } from "./folio-client.js";
export type * from "./generated/options.js";
export type * from "./generated/record-types.js";
export type { Pem, TlsOptions } from "./grpc/tls.js";
export type { FolioClientOptions } from "./grpc/transport.js";
export type { FolioRestClientOptions } from "./rest/client.js";
export type { EventsOptions } from "./streams.js";
export type { Token } from "./token.js";
export type { TransactionCalls } from "./transactions/calls.js";
export type { NumberProblem } from "./transactions/changes.js";
export type { Draws, TransactionDrawOptions } from "./transactions/draws.js";
export { FolioTransactions, type FolioTransactionsOptions } from "./transactions/folio-transactions.js";
export { ReplayError, type ReplayReason } from "./transactions/replays.js";
export type { WithDraws } from "./transactions/run.js";
export type { LookUp, NumberFate, Settlement, SettleOptions, UnsettledNumber } from "./transactions/settle.js";
export type { CallOptions } from "./transport.js";

/** The calls that FolioClient, an embedded node and TestFolio share. `withRole` returns them. */
export type FolioCalls = Calls;
