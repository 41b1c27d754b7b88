/** Explains that a node's version is too old. Callers add the full stop. */
export function levelTooOldMessage(who: string, known: number, level: number): string {
  return (
    `${who} runs a version of Folio that knows levels up to ${known}, and the cluster goes by level ${level}: ` +
    "start it with the version that the other nodes run"
  );
}
