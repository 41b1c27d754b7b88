/** An unusable sequences file. The message doesn't name the file: the caller adds that. */
export class SequencesFileError extends Error {
  override readonly name = "SequencesFileError";

  /** @param line counted from 1; undefined if the error is about the whole file */
  constructor(what: string, line?: number) {
    super(line === undefined ? what : `line ${line}: ${what}`);
  }
}
