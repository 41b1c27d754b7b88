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

/** The call's result, or undefined if it fails with one of these error codes. */
export function unless<Result>(codes: readonly string[], call: Promise<Result>): Promise<Result | undefined> {
  return call.catch((error: unknown) => (codes.includes(errorCode(error)) ? undefined : Promise.reject(error)));
}

/** The error codes of a call that needs a key, or another one. */
export const FORBIDDEN = ["UNAUTHENTICATED", "FORBIDDEN"];
