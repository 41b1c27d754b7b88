import { defineLevels } from "../../../lib/levels.js";

/**
 * The level that introduced each rule for stock (src/raft/state-machine/feature-levels.ts). Every rule is on in an
 * up-to-date cluster. A rule up to OLDEST_LIVE_LEVEL is only off while an old log is replayed.
 * A later one is also off while some members run an older version.
 */
const SINCE = {
  /** An idempotency key belongs to one request, and is remembered for a day. */
  keysMatchRequests: 4,
  /** A deleted product is distinguished from one that never existed. */
  remembersDeletions: 4,
  /** A version that is sent with changed fields is checked. */
  checksEditVersions: 4,

  /** Each change records who made it and why, and stock can be counted and transferred. */
  history: 5,

  /** A stock count subtracts the units of unshipped orders. Transfers are validated, and record both stores. */
  shelves: 6,
  /** An order's stock changes store no idempotency keys, because the orders machine already detects retries. */
  ordersNeedNoKeys: 6,

  /** A rejection is stored as a message id and values, so its wording can change (messages.ts). */
  messageIds: 9,

  /** The history has each offline sale's quantity, time and shortfall, even if its product is unknown. */
  recordsOfflineSales: 15,
} as const;

export type Rule = keyof typeof SINCE;
export type Rules = Readonly<Record<Rule, boolean>>;

export const { rulesAt, levelFor } = defineLevels(SINCE);
