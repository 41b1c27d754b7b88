export const HOUR_MS = 3_600_000;
export const DAY_MS = 24 * HOUR_MS;

/** Formats ms since the epoch as RFC 3339, in UTC. Audit records hash this text, so it must never change. */
export function instantText(time: number): string {
  return new Date(time).toISOString();
}

/** A UTC timestamp for file names. It sorts chronologically and has no colon, which some file systems reject. */
export function fileStamp(now: Date): string {
  return now.toISOString().replaceAll(":", "-");
}
