/** The codes of Folio's public errors, the same over REST and gRPC. */
export const folioErrorCodes = [
  "VALIDATION_ERROR",
  "UNAUTHENTICATED",
  "FORBIDDEN",
  "NOT_FOUND",
  "METHOD_NOT_ALLOWED",
  "REQUEST_TIMEOUT",
  "CONFLICT",
  "EXHAUSTED",
  "PRECONDITION_FAILED",
  "PAYLOAD_TOO_LARGE",
  "UNSUPPORTED_MEDIA_TYPE",
  "IDEMPOTENCY_MISMATCH",
  "RATE_LIMIT_EXCEEDED",
  "HEADERS_TOO_LARGE",
  "INTERNAL_ERROR",
  "NOT_EXECUTED",
  "OUTCOME_UNKNOWN",
] as const;

export type FolioErrorCode = (typeof folioErrorCodes)[number];

export function isFolioErrorCode(text: unknown): text is FolioErrorCode {
  return (folioErrorCodes as readonly unknown[]).includes(text);
}

export interface FolioErrorDetails {
  /** The request field that caused the error, in snake_case. */
  readonly field?: string;
  /** The id to search for in the node's logs. */
  readonly requestId?: string;
  /** Only with NOT_EXECUTED and RATE_LIMIT_EXCEEDED: when a retry may succeed. */
  readonly retryAfterMs?: number | undefined;
  /** Only with OUTCOME_UNKNOWN: the key that the call was sent with. */
  readonly idempotencyKey?: string | undefined;
  /** The positions of a list's rejected items. */
  readonly rejected?: readonly number[];
  /** No connection could be made. */
  readonly isUnreached?: boolean;
  /** The attempt timed out without any response. */
  readonly isUnanswered?: boolean;
  readonly cause?: unknown;
}

/**
 * Why a call failed. NOT_EXECUTED: nothing happened, so it is safe to retry. OUTCOME_UNKNOWN: it may have happened, so
 * retry with the same document or idempotency key.
 */
export class FolioError extends Error {
  override readonly name = "FolioError";
  /** The request field that caused the error; "" if there is no single one. */
  readonly field: string;
  /** The id to search for in the node's logs; "" if the call had none. */
  readonly requestId: string;
  readonly retryAfterMs: number | undefined;
  /** The key to retry with, if the outcome is unknown and the call had one. */
  readonly idempotencyKey: string | undefined;
  /** If a list was only partly executed: the positions of its rejected items, counting from 0. Otherwise empty. */
  readonly rejected: readonly number[];
  /** No connection to a node could be made. */
  readonly isUnreached: boolean;
  /** The attempt timed out without any response. */
  readonly isUnanswered: boolean;

  constructor(
    readonly code: FolioErrorCode,
    message: string,
    details: FolioErrorDetails = {},
  ) {
    super(message, { cause: details.cause });
    this.field = details.field ?? "";
    this.requestId = details.requestId ?? "";
    this.retryAfterMs = details.retryAfterMs;
    this.idempotencyKey = details.idempotencyKey;
    this.rejected = details.rejected ?? [];
    this.isUnreached = details.isUnreached ?? false;
    this.isUnanswered = details.isUnanswered ?? false;
  }

  // Makes `instanceof FolioError` work when a program has loaded several copies of this class, through `import` and
  // `require` or through several entry points.
  static {
    const brand = Symbol.for("folio-numbers.FolioError");
    Object.defineProperty(FolioError.prototype, brand, { value: true });
    Object.defineProperty(FolioError, Symbol.hasInstance, {
      value(this: typeof FolioError, value: unknown) {
        const isSubclass = this !== FolioError;
        return isSubclass ? Object.prototype.isPrototypeOf.call(this.prototype, Object(value)) : brand in Object(value);
      },
    });
  }
}

/**
 * Whether the cluster rejected a lane's idempotency key because the lane has expired or is already past that turn.
 * This attempt drew nothing, and retrying with the same key won't either.
 */
export function isLateTurn(error: FolioError): boolean {
  return error.code === "OUTCOME_UNKNOWN" && error.field === "idempotency_key";
}

/**
 * Adds the call's idempotency key to an OUTCOME_UNKNOWN error, so that the caller can retry even with a generated
 * key.
 */
export function withKey(error: unknown, key: string): unknown {
  return key === "" ? error : withAdvice(error, `the idempotency key ${key}`, { idempotencyKey: key });
}

/** Tells the caller to retry with the same document after an unknown outcome. */
export function withDocument(error: unknown): unknown {
  return withAdvice(error, "the same document_ref", {});
}

function withAdvice(error: unknown, guard: string, details: FolioErrorDetails): unknown {
  if (!(error instanceof FolioError) || error.code !== "OUTCOME_UNKNOWN") return error;
  const { requestId, field } = error;
  const advice = isLateTurn(error) ? "" : `; to find out, repeat it with ${guard}`;
  return new FolioError(error.code, error.message + advice, { requestId, field, ...details, cause: error });
}

/** Why no node could be reached. */
export interface Unreached {
  readonly summary: string;
  /** Advice about the addresses and options. It doesn't apply to a client that has reached a node with them. */
  readonly setupHint?: string;
}

/** A program may also be started during an outage, when a new cluster would issue the same numbers again. */
export const START_HINT =
  'If you have a cluster, check that it is running. To start one for development, run "npx folio-numbers cluster".';
