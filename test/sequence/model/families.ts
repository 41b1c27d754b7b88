import type { Family } from "./run.js";

interface TestedFamily {
  readonly family: Family;
  readonly title: string;
  /** `npm test` plays the first quarter of these, and `npm run test:slow` the rest. */
  readonly lives: number;
}

const FAMILIES: readonly TestedFamily[] = [
  { family: "general", lives: 40, title: "randomly generated sequence histories match the reference model" },
  {
    family: "focused",
    lives: 16,
    title: "histories with UUIDs, unfinished imports, check digits and limits match the reference model",
  },
  { family: "ranges", lives: 10, title: "histories of sequences with granted ranges match the reference model" },
  { family: "settings", lives: 6, title: "histories in which the cluster's settings change match the reference model" },
  {
    family: "restores",
    lives: 10,
    title: "after a restore by 0.24.0, even with an upgrade, no imported number is issued again",
  },
  {
    family: "rare",
    lives: 12,
    title: "short histories of voids, gaps, tenants and format changes lost in a restore match the model",
  },
  { family: "letters", lives: 12, title: "histories of counters with letters match the reference model" },
  {
    family: "resets",
    lives: 24,
    title: "no number that a reset skipped is issued after a change of the reset rule or scope",
  },
  {
    family: "redone",
    lives: 24,
    title: "after a restore by 0.24.0, no lost number repeats once a change of format, reset rule or scope is redone",
  },
  {
    family: "pauses",
    lives: 40,
    title: "after a restore, complete lists leave no gap, and no known counter repeats a lost number",
  },
  { family: "order", lives: 24, title: "a chronological series keeps its numbers in date order when it reuses them" },
  { family: "billing", lives: 4, title: "a released run can be numbered again as far back as its series remembers" },
  { family: "sites", lives: 6, title: "a site's key settles the numbers that were drawn for its site, and no others" },
  {
    family: "gaps",
    lives: 24,
    title: "a skipped number has the reason of its newest explanation, or else of its skip",
  },
];

export const TESTED_FAMILIES = FAMILIES.map((tested) => ({ ...tested, first: Math.ceil(tested.lives / 4) }));
