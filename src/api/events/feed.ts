import { performance } from "node:perf_hooks";
import { setTimeout as pause } from "node:timers/promises";
import { type EventsAnswer, type EventsQuery, LATEST } from "../../sequence/query.js";
import type { Backend, Consistency } from "../backend.js";
import { answerOf } from "../endpoint/results.js";
import { invalidField, Problem } from "../schema/problem.js";

/** How often the journal is checked while a client waits. Events of one interval are read together. */
const LOOK_EVERY_MS = 25;
/** Each holds a connection, and on a busy cluster every one of them reads all that is drawn. */
const FOLLOWERS_MAX = 250;

export interface Following {
  /** How long nothing may come before an empty page says so. */
  readonly quietMs: number;
  /** The reader has gone. */
  readonly signal: AbortSignal;
}

/**
 * The journal as it grows, from any place on. What a node has applied has committed and never changes, so a reader who names the last
 * event that it saw goes on at any node without missing one or seeing one twice. A page is read when the one before it was taken:
 * a slow reader costs the node one page.
 */
export class EventFeed {
  readonly #backend: Backend;
  #followers = 0;
  #isStopped = false;
  /** The next look at the journal's end, which all who wait share. */
  #nextLook: Promise<number> | undefined;

  constructor(backend: Backend) {
    this.#backend = backend;
  }

  /**
   * The first page comes at once, though it may be empty. Ends when the node stops or the reader has gone.
   * @param write what the reader makes of a page
   * @throws Problem VALIDATION_ERROR, or NOT_EXECUTED where another node can serve: this one has too many followers
   * @throws OperatingFailure when this node is cut off from the cluster, so that nothing more would come
   */
  async *follow<Written extends string | object>(
    query: EventsQuery,
    following: Following,
    write: (page: EventsAnswer) => Written,
  ): AsyncGenerator<Written, void, undefined> {
    if (this.#followers >= FOLLOWERS_MAX) {
      throw new Problem("NOT_EXECUTED", `${FOLLOWERS_MAX} callers follow the events at this node already`);
    }
    this.#followers++;
    try {
      const next = this.#reader(query, following, write);
      for (let page = await next(); page !== undefined; page = await next()) yield page;
    } finally {
      this.#followers--;
    }
  }

  /** Ends all feeds. Their clients continue at another node. */
  stop(): void {
    this.#isStopped = true;
  }

  /**
   * Reads page after page; undefined: there are no more. No generator: that would hold each page until the next one is asked for, and a
   * reader may have stopped for good.
   */
  #reader<Written>(
    query: EventsQuery,
    { quietMs, signal }: Following,
    write: (page: EventsAnswer) => Written,
  ): () => Promise<Written | undefined> {
    let { after } = query;
    let isMore = true;
    let appliedIndex = 0;
    // Checked periodically, so that clients don't wait forever at a node that is cut off.
    let isDue = true;
    return async () => {
      const quietAt = performance.now() + quietMs;
      for (;;) {
        if (!isMore) isDue = await this.#isQuiet(appliedIndex, { quietAt, signal });
        if (this.#isStopped || signal.aborted) return undefined;
        const page = await this.#read({ ...query, after }, isDue ? "linearizable" : "local", signal);
        ({ next: after, isMore, appliedIndex } = page);
        if (page.records.length > 0 || (isDue && !isMore)) {
          isDue = false;
          return write(page);
        }
      }
    };
  }

  async #read(query: EventsQuery, consistency: Consistency, signal: AbortSignal): Promise<EventsAnswer> {
    const { answer } = await this.#backend.query(query, consistency, { isAborted: () => signal.aborted });
    if (answer.kind === "foreignCursor") throw invalidField("after", KNOWN_EXPECTED);
    const page = answerOf(answer, "events", query.prefix ?? "");
    const isToCome = query.after !== LATEST && Number.parseInt(query.after, 10) > page.appliedIndex;
    // This node is up to date, so a later cursor can't be valid. Waiting for it would skip the events before it.
    if (isToCome && consistency === "linearizable") throw invalidField("after", KNOWN_EXPECTED);
    return page;
  }

  /** Waits for entries behind the index. @returns whether it is time to say that there is nothing */
  async #isQuiet(
    appliedIndex: number,
    { quietAt, signal }: { readonly quietAt: number; readonly signal: AbortSignal },
  ): Promise<boolean> {
    while (!this.#isStopped && !signal.aborted) {
      const newest = await this.#look();
      if (performance.now() >= quietAt) return true;
      if (newest > appliedIndex) return false;
    }
    return false;
  }

  #look(): Promise<number> {
    this.#nextLook ??= pause(LOOK_EVERY_MS).then(() => {
      this.#nextLook = undefined;
      return this.#backend.cluster().appliedIndex;
    });
    return this.#nextLook;
  }
}

const KNOWN_EXPECTED =
  "an event of this cluster: the one that was sent is of another cluster, or was lost when this one was restored. Go on after the event that folio restore named, or without after from the first one on";
