import type pg from "pg";
import type { FolioClient, ReplayReason, Settlement, SettleOptions } from "../../src/client/index.js";

export interface Draft {
  readonly id: string;
  readonly amount: string;
  readonly dated?: string;
}

/** The exports of docs/examples/invoices.mts. */
export interface InvoiceService {
  readonly folio: FolioClient;
  readonly db: pg.Pool;
  readonly inTransaction: (work: (transaction: pg.PoolClient) => Promise<void>) => Promise<void>;
  setUp(): Promise<void>;
  signUp(company: string, name: string): Promise<void>;
  saveDraft(company: string, draft: Draft): Promise<void>;
  issue(company: string, id: string, accept?: ReplayReason[]): Promise<string | undefined>;
  submitted(company: string, form: Draft): Promise<string | undefined>;
  drop(company: string, id: string, reason: string): Promise<void>;
  issueAll(company: string, day: string): Promise<number>;
  settleInvoices(options?: SettleOptions): Promise<Settlement>;
  invoiceList(): Promise<string>;
}
