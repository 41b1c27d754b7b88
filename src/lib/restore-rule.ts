/** What keeps numbers from repeating after a restore. The manual, `folio doctor` and a restore all use these words. */
export const RESTORE_RULE =
  "start no client until every number that was drawn since the backup is imported, whatever its date, and `reconcile` agrees";

/** The steps that meet the rule. */
export const RESTORE_STEPS = "docs/operations/disasters.md#after-a-restore-or-recovery";
