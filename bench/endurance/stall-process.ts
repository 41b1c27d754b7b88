/**
 * A child process that only watches the clock for its parent (stalls.ts). If even it is late, the whole machine
 * stalled. A busy node doesn't delay it as long as the scheduler is fair.
 */

const INTERVAL_MS = 5;
/** A busy scheduler may cause delays up to this long. */
const LATE_MS = 20;

/** Milliseconds on a clock that all processes of the machine share. */
const now = (): number => Number(process.hrtime.bigint()) / 1e6;

function look(dueAt: number): void {
  const to = now();
  if (to - dueAt >= LATE_MS) process.send?.({ from: dueAt, to });
  setTimeout(look, INTERVAL_MS, to + INTERVAL_MS);
}

process.on("message", () => process.disconnect());
process.on("disconnect", () => process.exit(0));
look(now());
