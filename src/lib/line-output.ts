import { constants, fstatSync, openSync, type Stats, write, writeSync } from "node:fs";
import { performance } from "node:perf_hooks";
import { escapeInvisible } from "./escape-invisible.js";

/** The queue's limit in characters: a few thousand lines. */
const WAITING_MAX = 1_048_576;
/** The size of one write in characters. A single line may be longer. */
const CHUNK_LENGTH = 65_536;
/** The pause before retrying a descriptor that accepts nothing. */
const RETRY_MS = 100;
/** How long an exiting process waits for a slow reader. */
const LAST_LINES_MS = 500;
const LAST_LINES_STEP_MS = 10;

/** The destination of log lines. */
export interface LineDescriptor {
  readonly fd: number;
  /** Writes may block, as on a busy disk, so they go to another thread. */
  readonly isSlow: boolean;
}

/**
 * Returns a descriptor for stdout or stderr that never waits for a reader. A thread that waited would also keep the
 * process from exiting.
 */
export function lineDescriptor(
  stream: Pick<NodeJS.WriteStream, "isTTY"> & { readonly fd: number },
  stat: (fd: number) => Stats = fstatSync,
): LineDescriptor {
  // Node made pipes and sockets non-blocking when it created the stream (libuv's uv_pipe_open).
  const { fd, isTTY } = stream;
  const kind = isTTY ? undefined : tryStat(fd, stat);
  if (!isTTY && kind?.isFIFO() !== true) return { fd, isSlow: kind?.isFile() ?? true };
  try {
    // Reopen it to get a private, non-blocking descriptor. Writes to a terminal would otherwise block after Ctrl-S, and
    // another process that shares the pipe could switch it to blocking mode.
    const { O_WRONLY, O_NONBLOCK, O_NOCTTY } = constants;
    return { fd: openSync(`/proc/self/fd/${fd}`, O_WRONLY | O_NONBLOCK | O_NOCTTY), isSlow: false };
  } catch {
    // Not on Linux, or the descriptor belongs to another user.
    return { fd, isSlow: isTTY };
  }
}

/** undefined if fstat fails, as on Windows for inherited handles. */
function tryStat(fd: number, stat: (fd: number) => Stats): Stats | undefined {
  try {
    return stat(fd);
  } catch {
    return undefined;
  }
}

/** Lines that are being written. */
interface Chunk {
  readonly rest: Buffer;
  readonly lines: number;
}

/**
 * Writes lines without ever blocking. Lines that the descriptor doesn't accept are queued, and the overflow is dropped.
 * Once the queue is empty, `onDropped` gets the count.
 */
export class LineOutput {
  readonly #to: LineDescriptor;
  readonly #onDropped: (dropped: number) => void;
  readonly #waitingMax: number;
  readonly #waiting: string[] = [];
  #waitingLength = 0;
  #chunk: Chunk | undefined;
  /** Another thread writes the chunk. */
  #isWritingAsync = false;
  /** A write is in progress or scheduled, so a new line needn't start one. */
  #isBusy = false;
  #dropped = 0;
  #unreported = 0;
  /** One deadline for all attempts to flush the last lines. */
  #lastUntil: number | undefined;

  /** @param waitingMax in characters */
  constructor(to: LineDescriptor, onDropped: (dropped: number) => void, waitingMax = WAITING_MAX) {
    this.#to = to;
    this.#onDropped = onDropped;
    this.#waitingMax = waitingMax;
  }

  /** Lines that were lost since the start. */
  get dropped(): number {
    return this.#dropped;
  }

  /** How many lines are queued. */
  get waiting(): number {
    return this.#waiting.length + (this.#chunk?.lines ?? 0);
  }

  write(written: string): void {
    const line = escapeInvisible(written);
    // After one dropped line, drop all until the loss can be reported at that place in the log.
    if (this.#unreported > 0 || this.#waitingLength + line.length > this.#waitingMax) {
      this.#dropped += 1;
      this.#unreported += 1;
      return;
    }
    this.#waiting.push(line);
    this.#waitingLength += line.length;
    if (this.#isBusy) return;
    this.#isBusy = true;
    // Start the slow write after this turn of the event loop, so that its lines are written together. If the process
    // exits in this turn, they are still in the queue for `flushSync`.
    if (this.#to.isSlow) setImmediate(() => this.#writeAsync());
    else this.#writeNow();
  }

  /**
   * Writes the queue synchronously, for a short time at most, before the process exits. pino calls it after a fatal
   * line.
   * @returns whether everything was written
   */
  flushSync(): boolean {
    const wasBusy = this.#isBusy;
    this.#isBusy = true;
    // The other thread finishes its chunk before the process exits.
    if (this.#isWritingAsync) this.#chunk = undefined;
    this.#lastUntil ??= performance.now() + LAST_LINES_MS;
    let failure = this.#writeAll();
    while (failure?.code === "EAGAIN" && performance.now() < this.#lastUntil) {
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, LAST_LINES_STEP_MS);
      failure = this.#writeAll();
    }
    this.#isBusy = wasBusy;
    return failure === undefined;
  }

  #writeNow(): void {
    if (this.#writeAll() === undefined) this.#isBusy = false;
    else setTimeout(() => this.#writeNow(), RETRY_MS).unref();
  }

  /** @returns the error that stopped it, if any */
  #writeAll(): NodeJS.ErrnoException | undefined {
    try {
      for (let chunk = this.#next(); chunk !== undefined; chunk = this.#next()) {
        this.#wrote(chunk, writeSync(this.#to.fd, chunk.rest));
      }
      return undefined;
    } catch (error) {
      return error as NodeJS.ErrnoException;
    }
  }

  #writeAsync(): void {
    const chunk = this.#next();
    if (chunk === undefined) {
      this.#isBusy = false;
      return;
    }
    this.#isWritingAsync = true;
    write(this.#to.fd, chunk.rest, (failure, bytes) => {
      this.#isWritingAsync = false;
      if (this.#chunk === chunk && failure === null) this.#wrote(chunk, bytes);
      if (failure === null) this.#writeAsync();
      else setTimeout(() => this.#writeAsync(), RETRY_MS).unref();
    });
  }

  #next(): Chunk | undefined {
    if (this.#chunk !== undefined) return this.#chunk;
    if (this.#waiting.length === 0 && this.#unreported > 0) {
      const dropped = this.#unreported;
      this.#unreported = 0;
      this.#onDropped(dropped);
    }
    if (this.#waiting.length === 0) return undefined;
    let lines = 0;
    let length = 0;
    while (length < CHUNK_LENGTH && lines < this.#waiting.length) {
      length += this.#waiting[lines]?.length ?? 0;
      lines += 1;
    }
    this.#waitingLength -= length;
    this.#chunk = { rest: Buffer.from(this.#waiting.splice(0, lines).join("")), lines };
    return this.#chunk;
  }

  #wrote({ rest, lines }: Chunk, bytes: number): void {
    this.#chunk = bytes < rest.length ? { rest: rest.subarray(bytes), lines } : undefined;
  }
}
