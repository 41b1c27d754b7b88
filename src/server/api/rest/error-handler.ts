import { STATUS_CODES } from "node:http";
import type { Socket } from "node:net";
import type { FastifyError, FastifyReply, FastifyRequest } from "fastify";
import { InvariantViolation } from "../../../lib/assert.js";
import { Problem, type ProblemCode, toProblem } from "../schema/problem.js";
import { clientAddress } from "./request-context.js";
import type { RestApp, RestOptions } from "./types.js";

export const MEDIA_TYPE = "application/problem+json";
/** The default limit. A route may set its own. */
export const BODY_LIMIT_BYTES = 64 * 1024;

type Reporting = Pick<RestOptions, "logger" | "crash" | "proxies">;

/** Sends every error of the app as a problem (RFC 9457). */
export function handleErrors(app: RestApp, options: Reporting): void {
  app.setErrorHandler((error, request, reply) => replyToError(error, request, reply, options));
  app.decorate("reportError", (error: unknown, request: FastifyRequest) => {
    const problem = logError(error, request, options);
    if (error instanceof InvariantViolation) options.crash(error);
    return problem;
  });
}

/** Handles errors that occur before routing, such as a URL that can't be decoded. */
export function frameworkProblem(error: FastifyError, request: FastifyRequest, reply: FastifyReply): void {
  reply.header("x-request-id", request.id);
  sendProblem(fromFastifyError(error) ?? toProblem(error), request, reply);
}

function replyToError(error: unknown, request: FastifyRequest, reply: FastifyReply, options: Reporting): FastifyReply {
  sendProblem(logError(error, request, options), request, reply);
  if (error instanceof InvariantViolation) options.crash(error);
  return reply;
}

function logError(error: unknown, request: FastifyRequest, { logger, proxies }: Reporting): Problem {
  const problem = fromFastifyError(error, request.routeOptions.bodyLimit) ?? toProblem(error);
  const { id, method, url } = request;
  const context = { request_id: id, caller: clientAddress(request, proxies), method, url, code: problem.code };
  if (problem.code === "INTERNAL_ERROR") logger.error({ ...context, err: error }, "request failed");
  else logger.debug({ ...context, detail: problem.message }, "request rejected");
  return problem;
}

export function sendProblem(problem: Problem, request: FastifyRequest, reply: FastifyReply): FastifyReply {
  request.problem = problem;
  const retryAfterSeconds = problem.retryAfterSeconds;
  if (retryAfterSeconds !== undefined) reply.header("retry-after", retryAfterSeconds);
  if (problem.code === "UNAUTHENTICATED") reply.header("www-authenticate", 'ApiKey realm="folio", header="X-API-Key"');
  return reply
    .code(problem.status)
    .header("cache-control", "no-store")
    .header("content-type", MEDIA_TYPE)
    .send(problemDocument(problem, request.id));
}

export function problemDocument(problem: Problem, requestId: string): string {
  const errors = problem.errors.map(({ kind: _, ...error }) => error);
  return JSON.stringify({
    type: `urn:folio:problem:${problem.code.toLowerCase().replaceAll("_", "-")}`,
    title: problem.title,
    status: problem.status,
    detail: problem.message,
    code: problem.code,
    cause: problem.kind,
    request_id: requestId,
    ...(errors.length === 0 ? {} : { errors }),
  });
}

/** Converts fastify's own 4xx errors, which concern the request as a whole. */
export function fromFastifyError(error: unknown, bodyBytesMax = BODY_LIMIT_BYTES): Problem | undefined {
  if (!(error instanceof Error) || error instanceof Problem) return undefined;
  const { statusCode } = error as Partial<FastifyError>;
  if (statusCode === undefined || statusCode < 400 || statusCode > 499) return undefined;
  return new Problem(
    CODES[statusCode] ?? "VALIDATION_ERROR",
    describeFastifyError(error as FastifyError, bodyBytesMax),
  );
}

const CODES: Readonly<Record<number, ProblemCode>> = {
  401: "UNAUTHENTICATED",
  403: "FORBIDDEN",
  404: "NOT_FOUND",
  408: "REQUEST_TIMEOUT",
  413: "PAYLOAD_TOO_LARGE",
  415: "UNSUPPORTED_MEDIA_TYPE",
  429: "RATE_LIMIT_EXCEEDED",
};

function describeFastifyError(error: FastifyError, bodyBytesMax: number): string {
  switch (error.code) {
    case "FST_ERR_CTP_INVALID_MEDIA_TYPE":
      return "the body must be sent as content-type application/json";
    case "FST_ERR_CTP_BODY_TOO_LARGE":
      return `the body must be at most ${bodyBytesMax} bytes`;
    // fastify's messages for these would repeat the whole URL.
    case "FST_ERR_BAD_URL":
      return "the URL cannot be decoded";
    case "FST_ERR_MAX_PARAM_LENGTH":
      return "a part of the URL is too long";
    default:
      return error.message;
  }
}

/** Responds to input that isn't valid HTTP, directly on the socket. */
export function handleClientError(error: NodeJS.ErrnoException, socket: Socket, requestId: string): void {
  if (error.code === "ECONNRESET" || !socket.writable) {
    socket.destroy();
    return;
  }
  const problem = parserProblem(error.code);
  const body = problemDocument(problem, requestId);
  const head = [
    `HTTP/1.1 ${problem.status} ${STATUS_CODES[problem.status] ?? ""}`,
    `X-Request-ID: ${requestId}`,
    "Cache-Control: no-store",
    `Content-Type: ${MEDIA_TYPE}`,
    `Content-Length: ${Buffer.byteLength(body)}`,
    "Connection: close",
  ];
  socket.end(`${head.join("\r\n")}\r\n\r\n${body}`);
}

function parserProblem(code: string | undefined): Problem {
  if (code === "ERR_HTTP_REQUEST_TIMEOUT") {
    return new Problem("REQUEST_TIMEOUT", "timed out while receiving the request");
  }
  if (code === "HPE_HEADER_OVERFLOW") return new Problem("HEADERS_TOO_LARGE", "the headers are too large");
  return new Problem("VALIDATION_ERROR", "malformed HTTP request");
}
