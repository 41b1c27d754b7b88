/** Longer bodies are parsed one at a time, with pauses in between. */
const LONG_BODY_LENGTH = 65_536;

/** The queue of waiters, first in, first out. */
const waiting: (() => void)[] = [];
let isBusy = false;

/**
 * Lets other requests run before a CPU-heavy step, such as parsing a large body. Waiters resume one at a time, and each
 * is followed by a pause as long as it ran. Without the pause, a draw, which needs several turns of the event loop,
 * would wait behind a heavy step in every turn.
 */
export function yieldToEventLoop(): Promise<void> {
  return new Promise((resolve) => {
    waiting.push(resolve);
    if (!isBusy) takeTurn();
  });
}

function takeTurn(): void {
  isBusy = true;
  setImmediate(() => {
    const startedMs = performance.now();
    waiting.shift()?.();
    setImmediate(() => setTimeout(endTurn, performance.now() - startedMs));
  });
}

function endTurn(): void {
  isBusy = false;
  if (waiting.length > 0) takeTurn();
}

/** Parses a short body at once, and queues a long one. */
export function parseWhenDue(length: number, read: () => void): void {
  if (length <= LONG_BODY_LENGTH) read();
  else void yieldToEventLoop().then(read);
}
