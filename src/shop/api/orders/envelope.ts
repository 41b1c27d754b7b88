import type { FastifyReply } from "fastify";
import type { Outcome } from "../../domain/orders/outcome.js";

const STATUS_OF = {
  NOT_FOUND: 404,
  BAD_REQUEST: 400,
  VALIDATION_ERROR: 400,
  UNAUTHORIZED: 401,
  FORBIDDEN: 403,
  CONFLICT: 409,
  PRECONDITION_FAILED: 412,
  RATE_LIMIT_EXCEEDED: 429,
  SERVICE_UNAVAILABLE: 503,
  INTERNAL_ERROR: 500,
} as const;

export type FaultCode = keyof typeof STATUS_OF;

/** A call that is answered with an error. */
export class CallFault extends Error {
  override readonly name = "CallFault";
  readonly code: FaultCode;

  /** @param message for the caller */
  constructor(code: FaultCode, message: string) {
    super(message);
    this.code = code;
  }
}

export function sendData(reply: FastifyReply, status: number, data: unknown, meta?: object): FastifyReply {
  return reply.code(status).send({ success: true, data, ...(meta === undefined ? {} : { meta }) });
}

export function sendFault(reply: FastifyReply, { code, message }: CallFault): FastifyReply {
  return reply.code(STATUS_OF[code]).send({ success: false, error: { code, message } });
}

const CODE_OF: Readonly<Record<string, FaultCode>> = {
  forbidden: "FORBIDDEN",
  unauthorized: "UNAUTHORIZED",
  not_found: "NOT_FOUND",
  conflict: "CONFLICT",
  bad_request: "BAD_REQUEST",
  invalid: "VALIDATION_ERROR",
  changed_meanwhile: "CONFLICT",
  outdated: "PRECONDITION_FAILED",
};

/** @returns what the command made or changed @throws CallFault if it was refused */
export function accepted(outcome: Outcome): Outcome {
  const { refusal, detail } = outcome;
  if (refusal === "") return outcome;
  throw new CallFault(CODE_OF[refusal] ?? "BAD_REQUEST", detail);
}
