/**
 * Reads the first chunk in advance, so that an early failure can still be sent as a problem. The source is released
 * when the reader stops.
 * @returns undefined if there are no chunks
 */
export async function primeStream<Chunk>(
  chunks: AsyncIterable<Chunk>,
  failed: (error: unknown) => void,
): Promise<AsyncIterable<Chunk> | undefined> {
  const iterator = chunks[Symbol.asyncIterator]();
  /** Held only until it is read, because the rest of the stream may take hours. */
  let first: IteratorResult<Chunk> | undefined = await iterator.next();
  if (first.done === true) return undefined;
  return {
    [Symbol.asyncIterator]: () => ({
      next: async () => {
        if (first !== undefined) {
          const chunk = first;
          first = undefined;
          return chunk;
        }
        try {
          return await iterator.next();
        } catch (error) {
          // The status has already been sent, so the error can only be logged.
          failed(error);
          throw error;
        }
      },
      return: async () => (await iterator.return?.()) ?? { done: true, value: undefined },
    }),
  };
}
