import type { FastifyReply } from "fastify";
import type { ProposeOptions } from "../backend.js";

/** Query options that stop a slow read when the connection closes. */
export function abortOnDisconnect({ raw }: FastifyReply): Pick<ProposeOptions, "isAborted"> {
  return { isAborted: () => raw.destroyed };
}

/** A signal that is aborted when the response is complete or the connection closes. */
export function untilClosed({ raw }: FastifyReply): AbortSignal {
  const reading = new AbortController();
  raw.once("close", () => reading.abort());
  return reading.signal;
}
