/** Where a command stands in the log, and its entry's time. */
export interface CommandPlace {
  readonly index: number;
  /** 0-based place among all commands of the entry. */
  readonly ordinal: number;
  /** ms since the epoch, never less than that of an earlier entry, but where a command set it back. */
  readonly time: number;
}

/** The only clock there is is the entry's; `level` is what the whole cluster decides by (src/raft/state-machine/feature-levels.ts). */
export interface CommandContext extends CommandPlace {
  /** As `time`, but it never goes back: idempotency keys expire by it. */
  readonly steadyTime: number;
  /** What the leader's clock said, ms: less than `time` while the cluster's time is ahead of it. */
  readonly stamp: number;
  readonly level: number;
}
