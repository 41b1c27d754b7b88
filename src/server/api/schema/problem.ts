import { DrawsPaused, OperatingFailure, ResponseError } from "../../../lib/errors.js";
import { localName, tenantOf } from "../../../sequence/public/names.js";
import type { Absent } from "../../../sequence/public/queries.js";
import type { Refused } from "../../../sequence/public/requests.js";
import type { Authorisation } from "../auth/api-keys.js";

/**
 * Every error code, with its HTTP status and its gRPC status (google.rpc.Code). EXHAUSTED maps to FAILED_PRECONDITION,
 * because gRPC retry policies often retry RESOURCE_EXHAUSTED automatically, which wouldn't help.
 */
const PROBLEMS = {
  VALIDATION_ERROR: { status: 400, grpc: "INVALID_ARGUMENT", title: "The request is not valid" },
  UNAUTHENTICATED: { status: 401, grpc: "UNAUTHENTICATED", title: "A valid API key is required" },
  FORBIDDEN: { status: 403, grpc: "PERMISSION_DENIED", title: "Permission denied" },
  NOT_FOUND: { status: 404, grpc: "NOT_FOUND", title: "Not found" },
  METHOD_NOT_ALLOWED: { status: 405, grpc: "UNIMPLEMENTED", title: "Method not allowed" },
  REQUEST_TIMEOUT: { status: 408, grpc: "CANCELLED", title: "Timed out while receiving the request" },
  CONFLICT: { status: 409, grpc: "FAILED_PRECONDITION", title: "The request conflicts with the current state" },
  EXHAUSTED: { status: 409, grpc: "FAILED_PRECONDITION", title: "The sequence has reached its maximum" },
  PRECONDITION_FAILED: { status: 412, grpc: "ABORTED", title: "The expected version is not the current one" },
  PAYLOAD_TOO_LARGE: { status: 413, grpc: "RESOURCE_EXHAUSTED", title: "The request is too large" },
  UNSUPPORTED_MEDIA_TYPE: { status: 415, grpc: "INVALID_ARGUMENT", title: "The body must be application/json" },
  IDEMPOTENCY_MISMATCH: {
    status: 422,
    grpc: "FAILED_PRECONDITION",
    title: "The idempotency key or document belongs to a different request",
  },
  RATE_LIMIT_EXCEEDED: { status: 429, grpc: "RESOURCE_EXHAUSTED", title: "Too many requests" },
  HEADERS_TOO_LARGE: { status: 431, grpc: "RESOURCE_EXHAUSTED", title: "The headers are too large" },
  INTERNAL_ERROR: { status: 500, grpc: "INTERNAL", title: "Internal server error" },
  NOT_EXECUTED: { status: 503, grpc: "UNAVAILABLE", title: "The request was not executed and is safe to retry" },
  OUTCOME_UNKNOWN: {
    status: 504,
    grpc: "DEADLINE_EXCEEDED",
    title: "The outcome is unknown: retry a draw with the same idempotency key",
  },
} as const;

export type ProblemCode = keyof typeof PROBLEMS;
export type GrpcStatusName = (typeof PROBLEMS)[ProblemCode]["grpc"];

/** Every code, for documentation and tests. */
export const PROBLEM_CODES = Object.keys(PROBLEMS) as readonly ProblemCode[];

const RETRY_AFTER_DEFAULT_MS = 1000;

/** What is wrong with one field of a request. */
export interface FieldError {
  /** The field as the caller wrote it, with dots for nesting; "" for the request as a whole. */
  readonly field: string;
  /** What was expected, in words. */
  readonly expected: string;
  /** A sentence that names the field. */
  readonly message: string;
  /** The problem's kind, if this is its first error. "invalidWord" is a value that the field's enum lacks. */
  readonly kind?: "unknownField" | "invalidWord";
}

/** How an older system's routes must report an error, if that doesn't follow from its code. */
interface LegacyErrorFields {
  readonly code?: string;
  readonly status?: number;
  readonly details?: object;
}

export interface ProblemDetails {
  /** Overrides for the routes that imitate an older system. Folio's own REST and gRPC errors ignore them. */
  readonly older?: LegacyErrorFields;
  readonly errors?: readonly FieldError[];
  /** Sent as `cause`: a word by which programs tell this error from others with its code. */
  readonly kind?: string | undefined;
  /** When a retry may succeed. NOT_EXECUTED has a default. */
  readonly retryAfterMs?: number | undefined;
  /** The underlying error, for the log and an embedded node's retries. It is never sent. */
  readonly cause?: unknown;
  /** The rejected caller, for the log only. */
  readonly principal?: string | undefined;
}

/** The error for a key that has exceeded its own rate limit. */
export function keyLimitProblem(
  { principal, callsPerMinute }: { readonly principal: string; readonly callsPerMinute?: number },
  retryAfterMs: number,
): Problem {
  const message = `the API key ${principal} is limited to ${callsPerMinute} requests per minute; retry in the next minute`;
  return new Problem("RATE_LIMIT_EXCEEDED", message, { retryAfterMs });
}

/** An error for the caller. `message` is a sentence that contains no secrets. */
export class Problem extends ResponseError {
  override readonly name = "Problem";
  readonly errors: readonly FieldError[];
  readonly kind: string | undefined;
  readonly older: LegacyErrorFields;
  readonly principal: string | undefined;
  readonly retryAfterMs: number | undefined;

  constructor(
    readonly code: ProblemCode,
    message: string,
    details: ProblemDetails = {},
  ) {
    super(code, message, details.cause === undefined ? undefined : { cause: details.cause });
    this.errors = details.errors ?? [];
    this.kind = details.kind;
    this.older = details.older ?? {};
    this.principal = details.principal;
    this.retryAfterMs = details.retryAfterMs;
  }

  get status(): number {
    return PROBLEMS[this.code].status;
  }

  get grpcStatus(): GrpcStatusName {
    return PROBLEMS[this.code].grpc;
  }

  get title(): string {
    return PROBLEMS[this.code].title;
  }

  /** Whole seconds, at least 1; undefined when waiting changes nothing. */
  get retryAfterSeconds(): number | undefined {
    const waitMs = this.retryAfterMs ?? (this.code === "NOT_EXECUTED" ? RETRY_AFTER_DEFAULT_MS : undefined);
    return waitMs === undefined ? undefined : Math.max(1, Math.ceil(waitMs / 1000));
  }
}

/** A VALIDATION_ERROR about one field. */
export function invalidField(field: string, expected: string): Problem {
  const message = field === "" ? `the request must be ${expected}` : `${field} must be ${expected}`;
  return new Problem("VALIDATION_ERROR", message, { errors: [{ field, expected, message }] });
}

/** A VALIDATION_ERROR about one or more fields; the first one is the detail. */
export function invalidFields(errors: readonly FieldError[]): Problem {
  return new Problem("VALIDATION_ERROR", errors[0]?.message ?? "the request is not valid", {
    errors,
    kind: errors[0]?.kind,
  });
}

/**
 * Converts a rejection by the domain to a problem.
 * @param fieldName translates a field of the command to the request's name for it
 */
export function refusalProblem(refused: Refused, fieldName: (field: string) => string): Problem {
  const { code, field: domainName, detail } = refused;
  const kind = refused.cause ?? refused.message?.id;
  if (domainName === "") return new Problem(code, detail, { kind });
  const field = fieldName(domainName);
  // The message comes from apply and uses the command's field name, so replace that with the caller's.
  const message = detail.startsWith(`${domainName} `) ? field + detail.slice(domainName.length) : detail;
  return new Problem(code, message, { kind, errors: [{ field, expected: message, message: message }] });
}

/** Converts a failed authorization to a problem. */
export function authProblem({ refusal }: Authorisation & { readonly ok: false }): Problem {
  const { code, detail, kind, principal } = refusal;
  return new Problem(code, detail, { kind, principal });
}

/** The error for reading a sequence that doesn't exist. */
export function noSequence(prefix: string, { wasDeleted = false, needsDefinition, copy }: Absent): Problem {
  const fact = wasDeleted ? `the sequence ${prefix} was deleted` : `the prefix ${prefix} was never used`;
  const remedy = `to create it from the per-tenant definition, import its old numbers or run folio tenants add ${tenantOf(prefix)}`;
  const isUnshared = tenantOf(prefix) !== "" && !wasDeleted;
  const unshared = isUnshared ? `, and there is no definition of ${localName(prefix)} with per_tenant to copy` : "";
  const define =
    needsDefinition && !wasDeleted ? `: to define it, run folio config set ${prefix} --template FORMAT` : "";
  const message = copy === undefined ? `${fact}${unshared}${define}` : `${fact}: ${remedy}`;
  const errors = [
    { field: "prefix", expected: wasDeleted ? "an existing sequence" : "a prefix that was used before", message },
  ];
  // A draw would be rejected with the same kind.
  return new Problem("NOT_FOUND", message, { errors, kind: needsDefinition && "noSequence" });
}

/** Converts any error to a problem. An unexpected one becomes an INTERNAL_ERROR without details. */
export function toProblem(error: unknown): Problem {
  if (error instanceof Problem) return error;
  if (error instanceof OperatingFailure) {
    const cause = error instanceof DrawsPaused ? error : undefined;
    return new Problem(error.code, error.message, { retryAfterMs: error.retryAfterMs, cause });
  }
  return new Problem("INTERNAL_ERROR", "the request failed; see this node's log for the reason", {
    cause: error,
  });
}
