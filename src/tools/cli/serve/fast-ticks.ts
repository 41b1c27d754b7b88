import { executionAsyncResource } from "node:async_hooks";

const keptAlive: object[] = [];

/**
 * Keeps one entry of `process.nextTick`'s queue alive. On Node.js 24, full collections otherwise make each tick several
 * times slower, apparently because they free the entries' hidden classes. Every request takes several ticks.
 * Call this early, because it doesn't undo a slowdown.
 */
export function keepTicksFast(): void {
  process.nextTick(() => keptAlive.push(executionAsyncResource()));
}
