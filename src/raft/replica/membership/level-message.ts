/** Why a node is left out, without a full stop: callers end the sentence. */
export function levelSentence(who: string, known: number, level: number): string {
  return (
    `${who} runs a version of Folio that knows levels up to ${known}, and the cluster goes by level ${level}: ` +
    "start it with the version that the other nodes run"
  );
}
