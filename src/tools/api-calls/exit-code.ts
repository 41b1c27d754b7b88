import type { FolioErrorCode } from "../../client/error.js";

/** The exit codes that scripts rely on. Each command declares what they mean for it. */
export const exitCode = {
  ok: 0,
  unexpected: 1,
  usage: 2,
  notFound: 3,
  conflict: 4,
  forbidden: 5,
  notExecuted: 6,
  outcomeUnknown: 7,
} as const;

export type ExitCode = (typeof exitCode)[keyof typeof exitCode];

export function exitCodeOf(code: FolioErrorCode): ExitCode {
  switch (code) {
    case "VALIDATION_ERROR":
    case "METHOD_NOT_ALLOWED":
    case "PAYLOAD_TOO_LARGE":
    case "HEADERS_TOO_LARGE":
    case "UNSUPPORTED_MEDIA_TYPE":
      return exitCode.usage;
    case "NOT_FOUND":
      return exitCode.notFound;
    case "CONFLICT":
    case "EXHAUSTED":
    case "PRECONDITION_FAILED":
    case "IDEMPOTENCY_MISMATCH":
      return exitCode.conflict;
    case "UNAUTHENTICATED":
    case "FORBIDDEN":
      return exitCode.forbidden;
    case "NOT_EXECUTED":
    case "RATE_LIMIT_EXCEEDED":
    case "REQUEST_TIMEOUT":
      return exitCode.notExecuted;
    case "OUTCOME_UNKNOWN":
      return exitCode.outcomeUnknown;
    case "INTERNAL_ERROR":
      return exitCode.unexpected;
  }
}
