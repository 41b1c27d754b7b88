// Time, timers and randomness as interfaces: system-clock.ts has the real ones, and the simulator its own.

export interface Clock {
  /** Monotonic milliseconds. Only differences are meaningful. */
  monotonic(): number;
  /** Milliseconds since the epoch; may jump. */
  wall(): number;
}

export interface Timer {
  cancel(): void;
}

export interface Timers {
  /** Calls once, not before delayMs have passed. */
  after(delayMs: number, callback: () => void): Timer;
  /**
   * Calls back after all ready I/O has been handled. Input that arrives together is processed together, and after a
   * stall buffered messages come before timeouts.
   */
  afterInput(callback: () => void): void;
}

export interface Randomness {
  /** Uniform unsigned 32-bit integer. */
  uint32(): number;
  /** 128 random bits as 32 hexadecimal digits. */
  id(): string;
}
