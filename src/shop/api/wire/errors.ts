import type { FastifyReply, FastifyRequest } from "fastify";
import type { Logger } from "pino";
import { InvariantViolation } from "../../../lib/assert.js";
import type { DenialLog, DeniedChange } from "../../../server/api/observability/denial-log.js";
import type { ListenerOptions } from "../../../server/api/plugin-app.js";
import { fromFastifyError } from "../../../server/api/rest/error-handler.js";
import { clientAddress, onFinished } from "../../../server/api/rest/request-context.js";
import type { RestApp } from "../../../server/api/rest/types.js";
import { Problem, type ProblemCode, toProblem } from "../../../server/api/schema/problem.js";

export interface Reporting {
  readonly logger: Pick<Logger, "error" | "info">;
  /** Ends the process after an invariant failed in a request. */
  readonly crash: (violation: InvariantViolation) => void;
}

/** Sends a problem in the error format of one API. */
export type ProblemWriter = (reply: FastifyReply, problem: Problem, origin: "parser" | "route") => FastifyReply;

/** Converts every error in this Fastify scope to a `Problem`, and sends it with `write`. */
export function handleErrors(app: RestApp, { logger, crash }: Reporting, write: ProblemWriter): void {
  app.setErrorHandler((error, request, reply) => {
    if (error instanceof InvariantViolation) crash(error);
    const unreadable = fromFastifyError(error, request.routeOptions.bodyLimit);
    const problem = unreadable ?? toProblem(error);
    // For the logs and metrics of requests.
    request.problem = problem;
    if (problem.code === "INTERNAL_ERROR") logger.error({ err: error, request_id: request.id }, "request failed");
    const retryAfterSeconds = problem.retryAfterSeconds ?? (isUnavailable(problem) ? 1 : undefined);
    if (retryAfterSeconds !== undefined) reply.header("retry-after", String(retryAfterSeconds));
    return write(reply, problem, unreadable === undefined ? "route" : "parser");
  });
}

/** The older systems return 503 whether or not the call may have been executed. */
export function isUnavailable({ code }: Problem): boolean {
  return code === "NOT_EXECUTED" || code === "OUTCOME_UNKNOWN";
}

/** Logs the changes that a caller was not allowed to make. */
export function logRefusals(
  app: RestApp,
  { refusals, proxies }: ListenerOptions & { readonly refusals?: DenialLog | undefined },
  describe: (request: FastifyRequest, problem: Problem) => Pick<DeniedChange, "role" | "code">,
): void {
  onFinished(app, (_call, request) => {
    if (request.problem === undefined) return;
    const { status, message: detail, principal } = request.problem;
    const caller = clientAddress(request, proxies);
    refusals?.answered(request, { status, detail, principal, caller, ...describe(request, request.problem) });
  });
}

/**
 * Rejects a well-formed request that can't be carried out, such as an order for an inactive user. The older user and
 * order services report this as BAD_REQUEST instead of VALIDATION_ERROR.
 */
export function badRequest(message: string): Problem {
  return new Problem("VALIDATION_ERROR", message, { older: { code: "BAD_REQUEST" } });
}

/** Maps the rejections of the stock and order state machines to error codes. Any other becomes CONFLICT. */
const CODES: Readonly<Record<string, ProblemCode>> = {
  forbidden: "FORBIDDEN",
  unauthorized: "UNAUTHENTICATED",
  unauthenticated: "UNAUTHENTICATED",
  not_found: "NOT_FOUND",
  product_not_found: "NOT_FOUND",
  invalid: "VALIDATION_ERROR",
  invalid_request: "VALIDATION_ERROR",
  invalid_idempotency_key: "IDEMPOTENCY_MISMATCH",
  outdated: "PRECONDITION_FAILED",
  version_conflict: "PRECONDITION_FAILED",
};

/** Returns a successful outcome. @throws Problem if the command was rejected */
export function accepted<Outcome extends { readonly refusal: string; readonly detail: string }>(
  outcome: Outcome | undefined,
): Outcome {
  if (outcome === undefined) throw new Error("the command returned no outcome");
  const { refusal, detail } = outcome;
  if (refusal === "") return outcome;
  throw refusal === "bad_request" ? badRequest(detail) : new Problem(CODES[refusal] ?? "CONFLICT", detail);
}
