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

/** The API's error code of a failed call, from the command line's client or the console's; "" for other errors. */
export function errorCode(error: unknown): string {
  return error instanceof Error && "code" in error ? String(error.code) : "";
}
