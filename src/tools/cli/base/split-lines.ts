/**
 * Splits UTF-8 text at its line feeds. Anything after the last one is dropped. `node:readline` can't do this, because on
 * Node 24 it also splits at U+2028, which a JSON string may contain.
 */
export async function* splitLines(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<string> {
  const decoder = new TextDecoder();
  let rest = "";
  for await (const chunk of chunks) {
    const lines = (rest + decoder.decode(chunk, { stream: true })).split("\n");
    rest = lines.pop() ?? "";
    yield* lines;
  }
}
