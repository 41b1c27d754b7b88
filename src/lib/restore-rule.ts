/** What must hold before clients draw after a restore. The manual, `folio doctor` and a restore all use these words. */
export const RESTORE_RULE = "every number that was drawn since the backup is imported, whatever its date";

/** The steps that meet the rule. */
export const RESTORE_STEPS = "docs/operations/disasters.md#after-a-restore-or-recovery";
