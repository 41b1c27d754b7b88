import { randomBytes } from "node:crypto";
import { performance } from "node:perf_hooks";
import type { Clock, Randomness, Timers } from "./clock.js";

/** Time and randomness of this machine. */
export const systemClock: Clock = {
  monotonic: () => performance.now(),
  wall: () => Date.now(),
};

export const systemTimers: Timers = {
  after: (delayMs, callback) => {
    // Node.js truncates fractional delays, and would fire early.
    const timeout = setTimeout(callback, Math.ceil(delayMs));
    return { cancel: () => clearTimeout(timeout) };
  },
  // The check phase comes after the poll phase, in which the sockets are read.
  afterInput: (callback) => {
    setImmediate(callback);
  },
};

export const systemRandomness: Randomness = {
  uint32: () => randomBytes(4).readUInt32LE(),
  id: () => randomBytes(16).toString("hex"),
};

/** Yields to the event loop. */
export function systemPause(): Promise<void> {
  return new Promise((resolve) => {
    setImmediate(resolve);
  });
}
