// The entry point "folio-numbers": the client, without any server code.
/// <reference types="node" preserve="true" />

export {
  type Credit,
  FolioOrders,
  type GrowingListOptions,
  type Listed,
  type ListOptions,
  type NewCart,
  type NewLine,
  type NewOrder,
  type Order,
  type OrderDocument,
  type OrderLine,
  type OrderSearch,
  type OrderStatus,
  type Product,
  type User,
} from "../shop/client/folio-orders.js";
export { FolioError, type FolioErrorCode, type FolioErrorDetails } from "./error.js";
export type { RetryLimits } from "./failover.js";
export { FolioClient } from "./folio-client.js";
export type {
  AddTenantOptions,
  AuditOptions,
  BatchOptions,
  ChangeTenantOptions,
  CheckpointOptions,
  ClosingOptions,
  ConfigChange,
  ConfirmOptions,
  DeleteOptions,
  DrawOptions,
  ExportOptions,
  GapOptions,
  ImportOptions,
  NumberName,
  OldNumber,
  PageOptions,
  ReleaseOptions,
  ReserveOptions,
  ResetOptions,
  ScopeOptions,
  StatusOptions,
  TenantsOptions,
  UnconfirmedOptions,
  UpdateOptions,
  ValidateOptions,
  VoidOptions,
} from "./generated/options.js";
export type {
  AddedTenant,
  AuditPage,
  ChangedTenant,
  Checkpoint,
  CheckpointPage,
  ClosedPeriod,
  Closing,
  CounterRange,
  DeletedSequence,
  DrawnBatch,
  DrawnMeanwhile,
  DrawnNumber,
  DrawnRange,
  EventNumber,
  FolioEvent,
  Gap,
  GapPage,
  ImportedNumbers,
  ImportedSeries,
  NodeHealth,
  Reservation,
  ResetOutcome,
  SequenceConfig,
  SequenceStatus,
  SeriesCount,
  SettledNumbers,
  Tenant,
  TenantPage,
  UnconfirmedNumbers,
  UnconfirmedPage,
  Validation,
} from "./generated/records.js";
export type { TlsOptions } from "./grpc/tls.js";
export type { FolioClientOptions } from "./grpc/transport.js";
export type { FolioRestClientOptions } from "./rest/client.js";
export type { EventsOptions } from "./streams.js";
export type { CallOptions } from "./transport.js";
