/** Longer bodies are parsed one at a time, with pauses in between. */
const LONG_BODY_LENGTH = 65_536;

/** The queue of waiters, first in, first out. */
const waiting: (() => void)[] = [];
let isBusy = false;

/**
 * Yields to other work. Waiters resume one at a time, each followed by a pause as long as its own run: a draw needs several turns of
 * the event loop, and would otherwise wait behind a long list in each.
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
