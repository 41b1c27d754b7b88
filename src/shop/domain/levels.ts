import { defineLevels } from "../../lib/levels.js";

/**
 * The level that introduced each of the shop's rules above OLDEST_LIVE_LEVEL (src/raft/state-machine/feature-levels.ts).
 * A rule is off while the cluster has older members.
 */
const SINCE = {
  /** Of two simultaneous first orders with lines, only one chooses the currency of the prices in stock. */
  choosesCurrencyOnce: 18,
} as const;

export type Rule = keyof typeof SINCE;
export type Rules = Readonly<Record<Rule, boolean>>;

export const { rulesAt, levelFor } = defineLevels(SINCE);
