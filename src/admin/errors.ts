import type { ExitCode } from "./exit-code.js";

/** A command that works on files failed. The message is for the user. */
export class CommandFailure extends Error {
  override readonly name = "CommandFailure";
  constructor(
    readonly exitCode: ExitCode,
    message: string,
  ) {
    super(message);
  }
}
