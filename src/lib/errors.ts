import { DRAWS_PAUSED } from "./restore-rule.js";

/**
 * The codes of operating errors: the request failed because of where and when it arrived, not because of its content.
 * Domain rejections are replicated values (src/sequence/result.ts), not errors.
 */
export type FailureCode =
  /** The request was not executed, so it is safe to retry. */
  | "NOT_EXECUTED"
  /** The outcome was unknown at the deadline. Retry with the same idempotency key. */
  | "OUTCOME_UNKNOWN"
  | "INTERNAL_ERROR";

/**
 * An error that becomes a caller's response. Only an INTERNAL_ERROR has a stack trace. Capturing one costs a good part
 * of a draw's CPU time, and an overloaded node rejects thousands of draws at once.
 */
export class ResponseError extends Error {
  constructor(code: string, message: string, options?: ErrorOptions) {
    const { stackTraceLimit } = Error;
    // Unlike an assignment, Reflect.set doesn't throw if the program that embeds Folio has frozen Error.
    if (code !== "INTERNAL_ERROR") Reflect.set(Error, "stackTraceLimit", 0);
    super(message, options);
    Reflect.set(Error, "stackTraceLimit", stackTraceLimit);
  }
}

export class OperatingFailure extends ResponseError {
  override readonly name = "OperatingFailure";
  constructor(
    readonly code: FailureCode,
    message: string,
    /** When a retry may succeed; only with NOT_EXECUTED. */
    readonly retryAfterMs?: number,
  ) {
    super(code, message);
  }
}

/** A draw's failure while a restore has paused its sequence. It lasts until an administrator acts. */
export class DrawsPaused extends OperatingFailure {
  constructor() {
    super("NOT_EXECUTED", DRAWS_PAUSED, 1000);
  }
}

/** An address can't be listened on. The message names it for the operator, who doesn't need the stack. */
export class ListenFailure extends Error {
  override readonly name = "ListenFailure";
}

/** Builds a ListenFailure from the system's error, without the gRPC library's wrapping. */
export function listenFailure(what: string, address: string, cause: Error): ListenFailure {
  return new ListenFailure(`${what} cannot listen on ${address}: ${reasonOf(cause.message)}`, { cause });
}

function reasonOf(message: string): string {
  if (message.includes("EADDRINUSE")) return "the address is already in use (EADDRINUSE)";
  if (message.includes("EADDRNOTAVAIL")) return "this machine has no such address (EADDRNOTAVAIL)";
  if (message.includes("EACCES")) return "permission denied (EACCES)";
  return message;
}
