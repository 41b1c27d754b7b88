import { Problem } from "../../../api/wire/problem.js";
import { OperatingFailure } from "../../../failure.js";
import { type Outcome, refused } from "../../domain/inventory/outcome.js";

/** The callers' page and stores look for these names where nothing was decided, or nobody knows. @throws what is no such failure */
export function undecided(error: unknown): Outcome {
  if (!(error instanceof OperatingFailure)) throw error;
  return refused(error.code === "OUTCOME_UNKNOWN" ? "timeout" : "internal_error", error.message);
}

/** A detail of what is wrong with a request. */
export interface FaultDetail {
  readonly field: string;
  readonly issue: string;
}

/** Ends a call with the error body that all of them share, save updates. */
export class CallFault extends Error {
  override readonly name = "CallFault";
  constructor(
    readonly status: number,
    readonly code: string,
    message: string,
    readonly details: readonly FaultDetail[] = [],
  ) {
    super(message);
  }
}

/** Of callers whom the cluster knows (cluster-callers.ts). */
const OF_CALLERS: Partial<Record<Problem["code"], readonly [status: number, code: string]>> = {
  UNAUTHENTICATED: [401, "unauthorized"],
  FORBIDDEN: [403, "forbidden"],
  RATE_LIMIT_EXCEEDED: [429, "rate_limit_exceeded"],
};

/** @param badBody the code of what is wrong with a body */
export function faultOf(error: unknown, badBody: string): CallFault {
  if (error instanceof CallFault) {
    return error.code === "bad_request" ? new CallFault(400, badBody, error.message, error.details) : error;
  }
  const known = error instanceof Problem ? OF_CALLERS[error.code] : undefined;
  if (known !== undefined) return new CallFault(...known, (error as Problem).message);
  if (error instanceof OperatingFailure || error instanceof Problem) {
    return new CallFault(503, "unavailable", error.message);
  }
  const { statusCode = 500, message = "" } = error as { readonly statusCode?: number; readonly message?: string };
  if (statusCode >= 400 && statusCode < 500) return new CallFault(statusCode, badBody, message);
  return new CallFault(500, "internal_error", "this call failed; the node's log says why");
}
