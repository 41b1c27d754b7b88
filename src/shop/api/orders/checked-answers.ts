import type { FastifySchemaCompiler } from "fastify";
import type { Logger } from "pino";
import type { TSchema } from "typebox";
import type { RestApp } from "../../../api/rest/edge.js";
import { withoutNulls } from "../../../api/rest/request-validator.js";
import { fieldCheck } from "../../../api/wire/field-check.js";
import { Problem } from "../../../api/wire/problem.js";
import { strayCheck, strayLog } from "../../../api/wire/stray-fields.js";
import { InvariantViolation } from "../../../assert.js";
import { OperatingFailure } from "../../../failure.js";
import { CallFault, type FaultCode, sendFault } from "./envelope.js";
import { kindsOf } from "./field-schemas.js";

export interface Reporting {
  readonly logger: Pick<Logger, "error" | "info">;
  /** Ends the process: an invariant did not hold while a request was answered. */
  readonly crash: (violation: InvariantViolation) => void;
}

/** From now on the routes of this scope check, answer and refuse as the services did that Folio takes the place of. */
export function speakEnvelopes(app: RestApp, { logger, crash }: Reporting): void {
  app.setValidatorCompiler(fieldsCheck(strayLog(logger)));
  // Answers have their fields in the order in which they are written down.
  app.setSerializerCompiler(() => (answer) => JSON.stringify(answer));
  app.setErrorHandler((error, request, reply) => {
    if (error instanceof InvariantViolation) crash(error);
    const fault = faultOf(error);
    // For the node's own port, which counts what is refused, and tells its log of changes.
    request.problem = error instanceof Problem ? error : new Problem(PROBLEM_OF[fault.code], fault.message);
    if (fault.code === "INTERNAL_ERROR") logger.error({ err: error }, "a call for users or orders failed");
    const { retryAfterSeconds } = request.problem;
    if (retryAfterSeconds !== undefined) reply.header("retry-after", String(retryAfterSeconds));
    return sendFault(reply, fault);
  });
}

/** All that is wrong in one sentence. */
function fieldsCheck(passedOver: ReturnType<typeof strayLog>): FastifySchemaCompiler<TSchema> {
  const compile: FastifySchemaCompiler<TSchema> = (route) => {
    const { schema, method, url, httpPart } = route;
    const kinds = kindsOf(schema);
    if (kinds !== undefined) {
      const [special, usual] = kinds;
      const [checkSpecial, checkUsual] = [compile({ ...route, schema: special }), compile({ ...route, schema: usual })];
      const [field = ""] = Object.keys(special.properties);
      // A null is as good as nothing.
      const isSpecial = (value: unknown) => (Object(value)[field] ?? undefined) !== undefined;
      return (value: unknown) => (isSpecial(value) ? checkSpecial : checkUsual)(value);
    }
    const check = fieldCheck(schema);
    const strays = httpPart === "headers" ? () => [] : strayCheck(schema, passedOver(`${method} ${url}`));
    return (value: unknown) => {
      const isRight = check(value).length === 0;
      const given = isRight ? value : withoutNulls(value, schema);
      const wrong = isRight ? [] : check(given).map(({ field, expected }) => `${field}: expected ${expected}`);
      const errors = [...wrong, ...strays(given).map(({ message }) => message)];
      if (errors.length === 0) return { value: given };
      return { error: new CallFault("VALIDATION_ERROR", errors.join("; ")) };
    };
  };
  return compile;
}

/** Of refusals that come from the node's own REST port. */
const CODE_OF_PROBLEM: Partial<Record<Problem["code"], FaultCode>> = {
  UNAUTHENTICATED: "UNAUTHORIZED",
  FORBIDDEN: "FORBIDDEN",
  VALIDATION_ERROR: "VALIDATION_ERROR",
  PRECONDITION_FAILED: "PRECONDITION_FAILED",
  RATE_LIMIT_EXCEEDED: "RATE_LIMIT_EXCEEDED",
  NOT_EXECUTED: "SERVICE_UNAVAILABLE",
  INTERNAL_ERROR: "INTERNAL_ERROR",
};

const PROBLEM_OF: Readonly<Record<FaultCode, Problem["code"]>> = {
  NOT_FOUND: "NOT_FOUND",
  BAD_REQUEST: "VALIDATION_ERROR",
  VALIDATION_ERROR: "VALIDATION_ERROR",
  UNAUTHORIZED: "UNAUTHENTICATED",
  FORBIDDEN: "FORBIDDEN",
  CONFLICT: "CONFLICT",
  PRECONDITION_FAILED: "PRECONDITION_FAILED",
  RATE_LIMIT_EXCEEDED: "RATE_LIMIT_EXCEEDED",
  SERVICE_UNAVAILABLE: "NOT_EXECUTED",
  INTERNAL_ERROR: "INTERNAL_ERROR",
};

function faultOf(error: unknown): CallFault {
  if (error instanceof CallFault) return error;
  if (error instanceof OperatingFailure) return new CallFault("SERVICE_UNAVAILABLE", error.message);
  if (error instanceof Problem) return new CallFault(CODE_OF_PROBLEM[error.code] ?? "BAD_REQUEST", error.message);
  const { statusCode = 500, message = "" } = error as { readonly statusCode?: number; readonly message?: string };
  if (statusCode >= 400 && statusCode < 500) return new CallFault("BAD_REQUEST", message);
  return new CallFault("INTERNAL_ERROR", "this call failed; the node's log says why");
}
