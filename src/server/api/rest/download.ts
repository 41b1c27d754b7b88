import { Readable } from "node:stream";
import type { FastifyReply, FastifyRequest } from "fastify";
import type { Backend } from "../backend.js";
import { confirmAfter } from "../endpoint/still-admitted.js";
import { acceptsFrames, type Chunks, isSlow, sendFrames, stayOpenWhileWorking } from "./long-read.js";
import { accepts } from "./request-context.js";

/**
 * Lets a client detect a truncated download. A gateway that speaks HTTP/1.0 to a node, as nginx does by default, can't
 * tell a crash from the end of a download, and reports both as a success. So a client that lists this media type in
 * Accept gets the file followed by DOWNLOAD_END. The OpenAPI document leaves the type out, because generated clients
 * would ask for it and save the marker as part of the file.
 */
const MARKED_DOWNLOAD = "application/vnd.folio.download";
/** Clients expect exactly these bytes (client/rest/core.ts). */
const DOWNLOAD_END = "\0folio: end of download\0";

/**
 * Confirms the caller's access once a download has been opened, which fixes what it will contain. If that fails, the
 * download is closed.
 */
export async function confirmDownload(request: FastifyRequest, opening: Promise<Chunks>): Promise<Chunks> {
  try {
    return await confirmAfter(opening, () => request.confirmAccess());
  } catch (error) {
    const chunks = await opening.catch(() => undefined);
    await chunks?.[Symbol.asyncIterator]().return?.();
    throw error;
  }
}

/** Streams a file, and marks its end if the client asks for that. */
export function sendDownload(reply: FastifyReply, name: string, type: string, chunks: Chunks): FastifyReply {
  const isMarked = accepts(reply.request.headers.accept, MARKED_DOWNLOAD);
  return reply
    .header("cache-control", "no-store")
    .header("content-type", isMarked ? MARKED_DOWNLOAD : type)
    .header("content-disposition", `attachment; filename="${name}"`)
    .send(Readable.from(isMarked ? withEnd(chunks) : chunks, { objectMode: false }));
}

/** Like `sendDownload`, for a file whose next chunk may take minutes. A client can ask for heartbeats meanwhile. */
export async function sendSlowDownload(
  reply: FastifyReply,
  { name, type }: { readonly name: string; readonly type: string },
  chunks: Promise<Chunks>,
  backend: Pick<Backend, "cluster">,
): Promise<FastifyReply> {
  stayOpenWhileWorking(reply);
  if (!acceptsFrames(reply)) return sendDownload(reply, name, type, await chunks);
  // Even a quick start gets frames, because a later chunk may be slow.
  await isSlow(chunks, backend);
  return sendFrames(reply, chunks.then(withEnd));
}

/**
 * Appends DOWNLOAD_END. The iterator is written by hand: a generator that is closed before it has started runs no
 * cleanup, so the source would stay open if the client disconnected before the first chunk.
 */
function withEnd(chunks: Chunks): Chunks {
  const source = chunks[Symbol.asyncIterator]();
  const done = { done: true, value: undefined } as const;
  let hasEnded = false;
  return {
    [Symbol.asyncIterator]: () => ({
      next: async () => {
        if (hasEnded) return done;
        const chunk = await source.next();
        hasEnded = chunk.done === true;
        return hasEnded ? { value: DOWNLOAD_END } : chunk;
      },
      return: async () => (await source.return?.()) ?? done,
    }),
  };
}
