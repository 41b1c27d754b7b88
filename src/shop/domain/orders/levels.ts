import { defineLevels } from "../../../lib/levels.js";

/**
 * The level that introduced each rule for users and orders (src/raft/state-machine/feature-levels.ts). Every rule is on
 * in an up-to-date cluster. A rule up to OLDEST_LIVE_LEVEL is only off while an old log is replayed.
 * A later one is also off while some members run an older version.
 */
const SINCE = {
  /** Users have a revision, which each change increments. */
  userRevisions: 4,

  /** Deleted users can be restored. */
  restoresUsers: 5,
  /** Orders can have several lines, and their invoices never change. */
  invoices: 5,

  /** An order keeps the reason for its cancellation, and cancelling an invoice with lines is final. */
  cancellations: 6,

  /** A rejection is stored as a message id and values, so its wording can change (messages.ts). */
  messageIds: 9,
  /**
   * An order without line items can be credited in full. That is the only way to undo it once its period is closed and
   * its invoice number can no longer be voided.
   */
  creditsWithoutLines: 9,

  /** A credit note can be voided, and records which products it couldn't restock. */
  voidsCreditNotes: 15,
  /** An order whose invoice number is void can be cancelled, even if it was delivered or partly credited. */
  cancelsVoidInvoices: 15,
} as const;

export type Rule = keyof typeof SINCE;
export type Rules = Readonly<Record<Rule, boolean>>;

export const { rulesAt, levelFor } = defineLevels(SINCE);
