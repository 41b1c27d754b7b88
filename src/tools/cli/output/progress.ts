const TERMINAL_INTERVAL_MS = 200;
const LOG_INTERVAL_MS = 5000;
const MEBIBYTE = 1_048_576;
const MINUTE_S = 60;

interface ProgressOptions {
  readonly title: string;
  /** The expected total; absent if unknown. */
  readonly bytesTotal?: number;
  /** The expected total, for progress measured in document numbers instead of bytes. */
  readonly numbersTotal?: number;
}

/**
 * Prints the progress, rate and remaining time of a long transfer to stderr: one updating line on a terminal, otherwise
 * a line every few seconds.
 */
export class Progress {
  readonly #title: string;
  readonly #total: number | undefined;
  readonly #countsNumbers: boolean;
  readonly #isTerminal = process.stderr.isTTY;
  readonly #startedAt = performance.now();
  #printedAt = performance.now();
  #hasPrinted = false;
  /** The bytes or numbers transferred so far. */
  #count = 0;
  #rows = 0;

  constructor({ title, bytesTotal, numbersTotal }: ProgressOptions) {
    this.#title = title;
    this.#total = numbersTotal ?? bytesTotal;
    this.#countsNumbers = numbersTotal !== undefined;
  }

  bytes(count: number): void {
    this.#advance(count);
  }

  numbers(count: number): void {
    this.#advance(count);
  }

  #advance(count: number): void {
    this.#count += count;
    const now = performance.now();
    if (now - this.#printedAt < (this.#isTerminal ? TERMINAL_INTERVAL_MS : LOG_INTERVAL_MS)) return;
    this.#printedAt = now;
    this.#print();
  }

  rows(count: number): void {
    this.#rows += count;
  }

  /** @param isResult print the final line even if the transfer was too short to show progress */
  done({ isResult }: { readonly isResult: boolean }): void {
    if (isResult || this.#hasPrinted) this.#print();
    if (this.#isTerminal && this.#hasPrinted) process.stderr.write("\n");
  }

  #print(): void {
    this.#hasPrinted = true;
    const seconds = (performance.now() - this.#startedAt) / 1000;
    const share = this.#total === undefined ? undefined : this.#count / Math.max(1, this.#total);
    const perSecond = this.#count / Math.max(seconds, 0.001);
    const parts = [
      this.#countsNumbers ? `${this.#count} numbers` : `${mebibytes(this.#count)} MiB`,
      ...(this.#rows === 0 ? [] : [`${this.#rows} rows`]),
      this.#countsNumbers ? `${Math.round(perSecond)}/s` : `${mebibytes(perSecond)} MiB/s`,
      ...(share === undefined || share >= 1 || share <= 0
        ? []
        : [`${Math.floor(share * 100)} %`, `${durationText((seconds * (1 - share)) / share)} left`]),
    ];
    const line = `${this.#title}: ${parts.join(", ")}`;
    // The escape sequence clears the rest of a longer previous line.
    process.stderr.write(this.#isTerminal ? `\r${line}\u001b[K` : `${line}\n`);
  }
}

function mebibytes(bytes: number): string {
  return (bytes / MEBIBYTE).toFixed(1);
}

/** Formats a duration as "45 s" or "3 min 20 s". */
function durationText(seconds: number): string {
  const whole = Math.ceil(seconds);
  return whole < MINUTE_S ? `${whole} s` : `${Math.floor(whole / MINUTE_S)} min ${whole % MINUTE_S} s`;
}
