/** A UTC timestamp for file names. It sorts chronologically and has no colon, which some file systems reject. */
export function fileStamp(now: Date): string {
  return now.toISOString().replaceAll(":", "-");
}
