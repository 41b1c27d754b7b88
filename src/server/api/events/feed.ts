import { performance } from "node:perf_hooks";
import { setTimeout as pause } from "node:timers/promises";
import type { Consistency } from "../../../lib/administration.js";
import { instantText } from "../../../lib/time.js";
import { type EventPage, type EventSearch, type ForeignCursor, readEvents } from "../../../sequence/public/queries.js";
import { CallerLimit } from "../auth/caller-limit.js";
import type { Backend, ProposeOptions } from "../backend.js";
import { invalidField } from "../schema/problem.js";

/** How often the journal is checked while a client waits. Events of one interval are read together. */
const POLL_INTERVAL_MS = 25;
/** How often a stream reports its position while it scans records that don't match. */
const PROGRESS_INTERVAL_MS = 1000;
/** Limited because each reader holds a connection, and on a busy cluster makes the node read every draw's record. */
const READERS_PER_CALLER_MAX = 250;

export interface FollowOptions {
  /** After this long without events, an empty page is sent. */
  readonly quietMs: number;
  /**
   * Also sends empty pages during a long scan, so that the reader sees a live node and can resume from there. Without
   * this, an empty page means that the reader has caught up.
   */
  readonly sendsProgress?: boolean;
  /** Aborted when the reader disconnects. */
  readonly signal: AbortSignal;
  /** Identifies the caller, for the per-caller limits on streams and slow reads. */
  readonly callerKey?: string | undefined;
}

/**
 * Follows the journal from any position. Applied entries are committed and never change, so a reader can resume at any
 * node from the last event that it saw, without missing or repeating one. The next page is read only when the previous
 * one has been taken, so a slow reader costs one page of memory.
 */
export class EventFeed {
  readonly #backend: Backend;
  readonly #readers = new CallerLimit("event streams", READERS_PER_CALLER_MAX);
  #isStopped = false;
  /** The next poll of the applied index, shared by all waiting readers. */
  #nextPoll: Promise<number> | undefined;

  constructor(backend: Backend) {
    this.#backend = backend;
  }

  /**
   * Yields the first page without waiting for new events. Ends when the node stops or the reader disconnects.
   * @param write converts a page for the reader
   * @throws Problem VALIDATION_ERROR
   * @throws OperatingFailure if the caller has too many readers, or this node is cut off and would get no more events
   */
  async *follow<Written extends string | object>(
    query: EventSearch,
    following: FollowOptions,
    write: (page: EventPage) => Written,
  ): AsyncGenerator<Written, void, undefined> {
    const freeSlot = this.#readers.take(following.callerKey);
    try {
      const next = this.#reader(query, following, write);
      for (let page = await next(); page !== undefined; page = await next()) yield page;
    } finally {
      freeSlot();
    }
  }

  /** Ends all feeds. Their clients continue at another node. */
  stop(): void {
    this.#isStopped = true;
  }

  /**
   * Returns a function that reads the next page, or undefined at the end. This is kept out of the generator, whose
   * variables would hold each page in memory for as long as the client stalls.
   */
  #reader<Written>(
    query: EventSearch,
    { quietMs, sendsProgress = false, signal, callerKey }: FollowOptions,
    write: (page: EventPage) => Written,
  ): () => Promise<Written | undefined> {
    const options = { isAborted: () => signal.aborted, callerKey };
    let { after } = query;
    let isMore = true;
    let appliedIndex = 0;
    // Whether a page is due even without events: at the start, and after `quietMs`. That read is linearizable, so it
    // fails on a node that is cut off from the leader, and the client moves to another node instead of waiting forever.
    let isDue = true;
    let opensStream = sendsProgress;
    const isWorthSending = (page: EventPage, progressAt: number) => {
      if (page.records.length > 0) return true;
      return page.isMore ? sendsProgress && (isDue || performance.now() >= progressAt) : isDue;
    };
    return async () => {
      const quietAt = performance.now() + quietMs;
      const progressAt = performance.now() + PROGRESS_INTERVAL_MS;
      for (;;) {
        if (!isMore) isDue = await this.#isQuiet(appliedIndex, { quietAt, signal });
        if (this.#isStopped || signal.aborted) return undefined;
        const page = await this.#read({ ...query, after, opensStream }, isDue ? "linearizable" : "local", options);
        ({ next: after, isMore, appliedIndex } = page);
        if (isWorthSending(page, progressAt)) {
          isDue = false;
          opensStream = false;
          return write(page);
        }
      }
    };
  }

  async #read(query: EventSearch, consistency: Consistency, options: ProposeOptions): Promise<EventPage> {
    const checked: EventSearch = { ...query, isUpToDate: consistency === "linearizable" };
    const { answer } = await this.#backend.query(readEvents, checked, consistency, options);
    if (answer.kind === "foreignCursor") throw invalidField("after", expectedCursor(answer));
    return answer;
  }

  /** Waits for entries after the index. @returns true if the wait timed out, so that an empty page is due */
  async #isQuiet(
    appliedIndex: number,
    { quietAt, signal }: { readonly quietAt: number; readonly signal: AbortSignal },
  ): Promise<boolean> {
    while (!this.#isStopped && !signal.aborted) {
      const newest = await this.#poll();
      if (performance.now() >= quietAt) return true;
      if (newest > appliedIndex) return false;
    }
    return false;
  }

  #poll(): Promise<number> {
    this.#nextPoll ??= pause(POLL_INTERVAL_MS).then(() => {
      this.#nextPoll = undefined;
      return this.#backend.cluster().appliedIndex;
    });
    return this.#nextPoll;
  }
}

const CURSOR_EXPECTED =
  "a cursor from this cluster: the given one is from another cluster, or its event was lost in a restore. Resume from the cursor that folio restore printed, or omit after to start from the first event";

function expectedCursor({ restorePoints }: ForeignCursor): string {
  const points = restorePoints.map(({ cursor, time }) => `${cursor} (restored at ${instantText(time)})`);
  return `${CURSOR_EXPECTED}. Known restore points: ${points.join(", ") || "none"}`;
}
