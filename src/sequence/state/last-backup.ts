/** The last backup that was verified and reported. */
export interface LastBackup {
  /** ms since the epoch. */
  readonly time: number;
  /** The newest log entry that it holds. */
  readonly index: number;
  readonly bytes: number;
}
