/** The parameters of a recovery that the next run needs if this one is interrupted. */
export interface RecoveryPlan {
  /**
   * The time of the newest surviving entry, in ms since the epoch. A later run can't get it from the log, whose newest
   * entry may be from the interrupted run.
   */
  readonly knownUntil: number;
  /** How many slots each series skips; 0: none. */
  readonly safetyDistance: number;
}

/** Stores the plan in the data folder. While it is there, no node opens the stores. */
export interface PlanKeeper {
  /** The plan of an interrupted run, if there was one. */
  readonly interrupted: RecoveryPlan | undefined;
  /** Saves the plan durably, replacing an earlier one. */
  keep(plan: RecoveryPlan): Promise<void>;
  /** Deletes the plan durably. */
  drop(): Promise<void>;
}

/**
 * Merges a plan with an interrupted one, taking the earlier time and the larger distance: nothing shows how far the
 * interrupted run got, and an explained gap does no harm.
 */
export function continued(plan: RecoveryPlan, interrupted: RecoveryPlan | undefined): RecoveryPlan {
  if (interrupted === undefined) return plan;
  return {
    knownUntil: Math.min(plan.knownUntil, interrupted.knownUntil),
    safetyDistance: Math.max(plan.safetyDistance, interrupted.safetyDistance),
  };
}
