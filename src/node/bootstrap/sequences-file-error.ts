/** A file of sequences that cannot be used. The message is a sentence without the file's name: the caller adds that. */
export class SequencesFileFault extends Error {
  override readonly name = "SequencesFileFault";

  /** @param line 1 for the first; undefined: it is about the file as a whole */
  constructor(what: string, line?: number) {
    super(line === undefined ? what : `line ${line}: ${what}`);
  }
}
