import type { Test } from "tap";

const RealDate = Date;

/** Fixes this process's date at `now` until the test ends. Timers and the monotonic clock still run. */
export function stopClock(t: Test, now: number): void {
  globalThis.Date = new Proxy(RealDate, {
    construct: (date, parts, subclass) => Reflect.construct(date, parts.length === 0 ? [now] : parts, subclass),
    get: (date, name) => (name === "now" ? () => now : Reflect.get(date, name)),
  });
  t.teardown(() => {
    globalThis.Date = RealDate;
  });
}

/** A past year for real nodes. They reject dates that are over ten years old, so a fixed year would expire. */
export function yearsAgo(count: number): number {
  return new Date().getUTCFullYear() - count;
}
