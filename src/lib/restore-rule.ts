/** What must hold before clients draw after a restore. The manual, `folio doctor` and a restore all use these words. */
export const RESTORE_RULE = "every number that was drawn since the backup is imported, whatever its date";

/** The steps that meet the rule. */
export const RESTORE_STEPS = "docs/operations/disasters.md#after-a-restore-or-recovery";

/** Why a draw fails while the cluster is skipping. A status, the log and the demos say the same. */
export const DRAWS_PAUSED =
  "Draws are paused after a restore or recovery, until an administrator runs folio finish-restore. " +
  "If the lost numbers are imported already, folio end-skipping ends the pause too, or endSkipping on an embedded node.";
