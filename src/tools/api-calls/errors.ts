import { propertiesOf } from "../../lib/properties.js";
import type { ExitCode } from "./exit-code.js";

/** An expected failure of a command. The message is shown to the user, without a stack trace. */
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

/** The `cause` of a node's error response, which tells errors with the same code apart; undefined if it has none. */
export function errorCause(error: unknown): string | undefined {
  // The console wraps the client's error, which has the response's body.
  const { body, cause: wrapped } = propertiesOf(error);
  const { cause } = propertiesOf(body ?? propertiesOf(wrapped)["body"]);
  return typeof cause === "string" ? cause : undefined;
}

/**
 * Whether a node didn't execute a call because the cluster remembers too many idempotency keys. If this was the key's
 * first use, the call can be sent again without it.
 */
export function rejectsKey(error: unknown): boolean {
  return propertiesOf(error)["field"] === "idempotency-key" && errorCode(error) === "NOT_EXECUTED";
}

/** The call's result, or undefined if it fails with one of these error codes. */
export function unless<Result>(codes: readonly string[], call: Promise<Result>): Promise<Result | undefined> {
  return call.catch((error: unknown) => (codes.includes(errorCode(error)) ? undefined : Promise.reject(error)));
}

/** The error codes for an API key that is missing, invalid or lacks a permission. */
export const FORBIDDEN = ["UNAUTHENTICATED", "FORBIDDEN"];
