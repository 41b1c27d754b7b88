import type { FastifyReply, FastifyRequest } from "fastify";
import { type Problem, toProblem } from "../api/schema/problem.js";
import { utcMillis } from "../api/schema/sites.js";
import { utcSeconds } from "./site-responses.js";

/**
 * Runs `work` and sends its result. A failure is sent in the legacy format: `success: false` with the fields of `echo`.
 */
export async function attempt(
  request: FastifyRequest,
  reply: FastifyReply,
  echo: object,
  work: () => Promise<object>,
): Promise<string> {
  try {
    return send(reply, await work());
  } catch (error) {
    const problem = toProblem(error);
    // Rethrow unexpected errors, so that they are logged.
    if (problem.code === "INTERNAL_ERROR") throw error;
    request.problem = problem;
    const { retryAfterSeconds } = problem;
    if (retryAfterSeconds !== undefined) reply.header("retry-after", retryAfterSeconds);
    const failure = { success: false, ...echo, error: problem.message, message: problem.message };
    return send(reply.status(problem.status >= 500 ? 500 : 400), { ...failure, timestamp: utcSeconds(Date.now()) });
  }
}

export function send(reply: FastifyReply, body: object): string {
  reply.header("cache-control", "no-store").type("application/json; charset=utf-8");
  return JSON.stringify(body, undefined, 2);
}

/** Reports an invalid request in the older service's format. */
export function sendOlderError(problem: Problem, request: FastifyRequest, reply: FastifyReply): FastifyReply {
  request.problem = problem;
  const [path = ""] = request.url.split("?");
  const { message } = problem;
  const body = { timestamp: `${utcMillis(Date.now())}+00:00`, status: 400, error: "Bad Request", message, path };
  return reply.status(400).send(send(reply, body));
}
