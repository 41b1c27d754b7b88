/** What must hold before clients draw after a restore. The manual, `folio doctor` and a restore all use these words. */
export const RESTORE_RULE = "every number that was drawn since the backup is imported, whatever its date";

/** The steps that meet the rule. */
export const RESTORE_STEPS = "docs/operations/disasters.md#after-a-restore-or-recovery";

/** Why a draw from a paused sequence fails. A status, the log and the demos say the same. */
export const DRAWS_PAUSED =
  "Draws are paused after a restore or recovery, until an administrator runs folio finish-restore. " +
  "If the lost numbers are imported already, folio end-skipping ends the pause too, or endSkipping on an embedded node.";

/** Under these conditions, the lists have every number that anyone has seen. Folio can't check them. */
export const COMPLETE_CONDITIONS = [
  "Every number is saved in a database before anyone sees it. That rules out offline tills, numbers drawn in advance, reservations and the shop.",
  "A trigger keeps a saved number from being erased.",
  "All of those databases survived this disaster and any earlier one with their last commits, and each list was exported after the old cluster had stopped.",
];

/** The reasons why a sequence's lists can't be complete, with the API's field names. */
interface Incompleteness {
  readonly used_by_shop: boolean;
  readonly lacking: readonly { readonly period: string; readonly scope_key: string; readonly counter: number }[];
}

/** Why a sequence can't resume as complete; undefined if Folio knows no reason. */
export function whyIncomplete(prefix: string, { used_by_shop: isShops, lacking }: Incompleteness): string | undefined {
  if (isShops) return `${prefix} can't be complete, because the shop draws from it, and no list has its lost documents`;
  const [first] = lacking;
  if (first === undefined) return undefined;
  const name = [prefix, first.period, first.scope_key].filter(Boolean).join(" ");
  const others = lacking.length > 1 ? `, and ${lacking.length - 1} more counters lack numbers too` : "";
  return `the lists of ${prefix} aren't complete: ${name} had reached ${first.counter} in the archive or the replaced data, but no list has that number${others}`;
}
