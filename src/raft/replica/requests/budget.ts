import { LIMITS } from "../options.js";

/** The budget is one entry, plus the commands that completed within this period. */
const PERIOD_MS = 1_000;
/** Added while the links keep up. A slow disk takes one entry per write, and the next ones must be there in time. */
export const PIPELINE_BYTES = 3 * LIMITS.entryBytesMax;
/** A command that timed out is presumed lost this long after it was sent. */
const ABANDONED_MS = 5_000;
/** The next command may take longer than the last one did. */
const LATENCY_MARGIN = 1.5;

/**
 * Limits the bytes of a node's commands that are sent but not yet applied. The others wait at the node, where they can
 * still expire unsent. Otherwise an overloaded cluster would spend its links on commands whose callers have given up,
 * while their retries queue behind them.
 */
export class CommandBudget {
  /** Whether commands have lately been waiting for a link. */
  isCongested = false;
  #inFlight = 0;
  /** By request: commands that timed out, but are still on their way. */
  readonly #abandoned = new Map<number, { readonly bytes: number; readonly sentAt: number }>();
  /** The bytes completed in total, and that total at each `expire` of the last period. */
  #completed = 0;
  readonly #totals: { readonly at: number; readonly completed: number }[] = [];
  /** When the command that completed last was sent, and when `expire` first saw it completed. */
  #lastSentAt = 0;
  #completedAt = Number.NEGATIVE_INFINITY;
  /** Whether commands were submitted since the last `expire`, and when it last saw any. */
  #hasNewCommands = false;
  #submittedAt = Number.NEGATIVE_INFINITY;

  /** The bytes that the next group may have; negative after a command that was larger than the room. */
  get room(): number {
    const room = LIMITS.entryBytesMax + this.#completed - (this.#totals[0]?.completed ?? 0) - this.#inFlight;
    if (this.isCongested) return room;
    // The leader can't split a group, so smaller ones would leave its entries partly empty.
    return room + PIPELINE_BYTES > 0 ? LIMITS.entryBytesMax : 0;
  }

  /** Commands complete in order. So one isn't overdue while those before it keep completing, unless it was overtaken. */
  waitingSince(sentAt: number): number {
    return this.#lastSentAt <= sentAt ? Math.max(sentAt, this.#completedAt) : sentAt;
  }

  /** How long to allow for a command that waits for room, once it is sent; 0 unless the links are congested but moving. */
  latencyMs(now: number, queuedBytes: number): number {
    const lastMs = this.#completedAt - this.#lastSentAt;
    if (!this.isCongested || now - this.#completedAt >= LATENCY_MARGIN * lastMs) return 0;
    // The end of a burst finds emptier links than its start did, so a margin would reject commands that can finish.
    // A short queue alone doesn't show that end: short deadlines keep it short under lasting overload too.
    const isBurstEnding = queuedBytes <= PIPELINE_BYTES && now - this.#submittedAt >= lastMs;
    return isBurstEnding ? lastMs : LATENCY_MARGIN * lastMs;
  }

  submitted(): void {
    this.#hasNewCommands = true;
  }

  spend(bytes: number): void {
    this.#inFlight += bytes;
  }

  refund(bytes: number): void {
    this.#inFlight -= bytes;
  }

  completed(bytes: number, sentAt: number): void {
    this.#lastSentAt = sentAt;
    this.#completed += bytes;
  }

  /** Keeps counting a command whose caller no longer waits. */
  abandon(request: number, bytes: number, sentAt: number): void {
    this.spend(bytes);
    this.#abandoned.set(request, { bytes, sentAt });
  }

  /** An abandoned command was applied, or is lost. */
  forget(request: number): void {
    this.refund(this.#abandoned.get(request)?.bytes ?? 0);
    this.#abandoned.delete(request);
  }

  forgetAll(): void {
    for (const request of this.#abandoned.keys()) this.forget(request);
  }

  /** Called periodically. @param now monotonic ms */
  expire(now: number): void {
    if (this.#hasNewCommands) this.#submittedAt = now;
    this.#hasNewCommands = false;
    if (this.#completed > (this.#totals.at(-1)?.completed ?? 0)) this.#completedAt = now;
    this.#totals.push({ at: now, completed: this.#completed });
    while (now - (this.#totals[1]?.at ?? now) >= PERIOD_MS) this.#totals.shift();
    for (const [request, { sentAt }] of this.#abandoned) if (now - sentAt >= ABANDONED_MS) this.forget(request);
  }
}
