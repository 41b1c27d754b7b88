import { defineLevels } from "../../../lib/levels.js";

/**
 * The level that introduced each rule for users and orders (src/raft/state-machine/feature-levels.ts). Every rule is on in a current cluster.
 * A flag is only off while older members are left, or an old log is replayed.
 */
const SINCE = {
  orders: 3,

  /** Changes of users are counted. */
  userRevisions: 4,
  /** Changes of users and deletions can depend on the version that the caller saw. */
  conditionalChanges: 4,
  /** Orders find their product by other spellings, too. */
  productSpellings: 4,

  /** Deleted users can be restored. */
  restoresUsers: 5,
  /** Orders can have several lines, and their invoices never change. */
  invoices: 5,

  /** An order keeps the reason for its cancellation, and cancelling an invoice with lines is final. */
  cancellations: 6,

  /** A rejection is stored as a message id and values, so its wording can change (messages.ts). */
  messageIds: 9,
  /** An order without lines can be credited in full, which is the only way to undo it in a hard-closed period. */
  creditsWithoutLines: 9,
} as const;

export type Rule = keyof typeof SINCE;
export type Rules = Readonly<Record<Rule, boolean>>;

export const { rulesAt, levelFor } = defineLevels(SINCE);
