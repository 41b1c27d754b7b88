const INTERVAL_MS = 1000;
/** Returns to the start of the line, and clears it. */
const CLEAR_LINE = "\r\u001b[K";

/**
 * Shows on a terminal that work of an unknown size goes on, as in "Exporting INV: 12 s, 3400 kB". The line disappears
 * when the work ends. Scripts get no output.
 * @param work must print nothing itself. It may call `show` with what it has done so far.
 */
export async function withActivity<Result>(
  title: string,
  work: (show: (count: string) => void) => Promise<Result>,
): Promise<Result> {
  const { stderr } = process;
  const startedAt = performance.now();
  let done = "";
  let isShown = false;
  const print = () => {
    isShown = true;
    stderr.write(`${CLEAR_LINE}${title}: ${Math.round((performance.now() - startedAt) / 1000)} s${done}`);
  };
  const timer = stderr.isTTY ? setInterval(print, INTERVAL_MS) : undefined;
  try {
    return await work((count) => {
      done = `, ${count}`;
    });
  } finally {
    clearInterval(timer);
    if (isShown) stderr.write(CLEAR_LINE);
  }
}

/** Passes the chunks on, and shows their size so far. */
export async function* counted(
  chunks: AsyncIterable<Uint8Array>,
  show: (count: string) => void,
): AsyncGenerator<Uint8Array> {
  let bytes = 0;
  for await (const chunk of chunks) {
    bytes += chunk.length;
    show(`${Math.round(bytes / 1000)} kB`);
    yield chunk;
  }
}
