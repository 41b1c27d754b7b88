import { type Call, issuing } from "./history.js";

const REFRESH_MS = 250;
const CLEAR_LINE = "\r\u001b[K";

type Output = Pick<NodeJS.WriteStream, "write" | "isTTY" | "columns">;

/** Prints a line for each fault and, on a terminal, a status line with the time left, the rate and the current fault. */
export class Progress {
  readonly #output: Output;
  #timer: NodeJS.Timeout | undefined;
  #now = () => 0;
  #endMs = 0;
  #fault: string | undefined;

  constructor(output: Output) {
    this.#output = output;
  }

  /** @param calls grows while the run lasts */
  follow(system: string, calls: readonly Call[], now: () => number): void {
    this.#now = now;
    if (!this.#output.isTTY) return;
    this.#timer = setInterval(() => {
      const recent = calls.slice(calls.findLastIndex(({ end_us }) => end_us < (now() - 1000) * 1000) + 1);
      const rate = issuing(recent).reduce((sum, { count }) => sum + count, 0);
      const left = now() < 0 ? "warming up" : `${Math.max(0, Math.ceil((this.#endMs - now()) / 1000))} s left`;
      const line = `${system}: ${left}, ${rate} numbers/s, ${this.#fault ?? "no fault"}`;
      this.#output.write(CLEAR_LINE + line.slice(0, (this.#output.columns || 80) - 1));
    }, REFRESH_MS);
  }

  expectEnd(timeMs: number): void {
    this.#endMs = timeMs;
  }

  beginFault(description: string): void {
    this.#fault = description;
    this.note(description);
  }

  note(text: string): void {
    const time = (this.#now() / 1000).toFixed(1).padStart(6);
    this.#output.write(`${this.#output.isTTY ? CLEAR_LINE : ""}${time} s  ${text}\n`);
  }

  endFault(): void {
    this.#fault = undefined;
  }

  stop(): void {
    clearInterval(this.#timer);
    if (this.#output.isTTY) this.#output.write(CLEAR_LINE);
  }
}
