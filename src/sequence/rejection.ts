export type RefusalCode =
  | "VALIDATION_ERROR"
  | "NOT_FOUND"
  | "CONFLICT"
  | "EXHAUSTED"
  | "PRECONDITION_FAILED"
  | "IDEMPOTENCY_MISMATCH"
  | "NOT_EXECUTED"
  /** This attempt did nothing, and it is too late to know whether an earlier one did. */
  | "OUTCOME_UNKNOWN"
  | "UNAUTHENTICATED"
  | "FORBIDDEN";

/**
 * A rejected command: a replicated result, the same on every node, that changes nothing. It is journalled, so even its
 * wording can only change with a new level.
 */
export interface Refused {
  readonly kind: "refused";
  readonly code: RefusalCode;
  /** A sentence for the caller. */
  readonly detail: string;
  /** The command's field that caused it (camelCase); "" if none. */
  readonly field: string;
}

export function refused(code: RefusalCode, field: string, detail: string): Refused {
  return { kind: "refused", code, field, detail };
}

export function invalid(field: string, detail: string): Refused {
  return refused("VALIDATION_ERROR", field, detail);
}

const CODES: Readonly<Record<RefusalCode, true>> = {
  VALIDATION_ERROR: true,
  NOT_FOUND: true,
  CONFLICT: true,
  EXHAUSTED: true,
  PRECONDITION_FAILED: true,
  IDEMPOTENCY_MISMATCH: true,
  NOT_EXECUTED: true,
  OUTCOME_UNKNOWN: true,
  UNAUTHENTICATED: true,
  FORBIDDEN: true,
};

export function isRefusalCode(text: string): text is RefusalCode {
  return Object.hasOwn(CODES, text);
}
