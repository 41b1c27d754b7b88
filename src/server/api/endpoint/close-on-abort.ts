/**
 * Ends a stream when its reader leaves. A generator that has yielded can't notice that by itself, so it would never
 * free what it holds, such as its slot among a caller's open streams.
 */
export function closeOnAbort<Stream extends AsyncGenerator<unknown, void>>(stream: Stream, left: AbortSignal): Stream {
  // No reader is left to get an error.
  const close = () => void stream.return().catch(() => undefined);
  if (left.aborted) close();
  else left.addEventListener("abort", close, { once: true });
  return stream;
}
