/** The last backup that somebody made, found whole and told of. */
export interface LastBackup {
  /** ms since the epoch. */
  readonly time: number;
  /** The newest log entry that it holds. */
  readonly index: number;
  readonly bytes: number;
}
