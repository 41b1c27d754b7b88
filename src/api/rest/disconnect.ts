import type { FastifyReply } from "fastify";
import type { ProposeOptions } from "../backend.js";

/** For reads that take a while: they end when the connection does. */
export function whileWaiting({ raw }: FastifyReply): Pick<ProposeOptions, "isAborted"> {
  return { isAborted: () => raw.destroyed };
}

/** Aborted when the connection ends, or the answer is out. */
export function untilClosed({ raw }: FastifyReply): AbortSignal {
  const reading = new AbortController();
  raw.once("close", () => reading.abort());
  return reading.signal;
}
