import { errorText } from "../../src/lib/thrown.js";
import { type Call, issuing, type Violation } from "./history.js";

/** An event that issued numbers: a draw, a batch or a reservation. */
export interface DrawEvent {
  readonly sequence: string;
  readonly document: string;
  readonly first: number;
  readonly last: number;
}

/** Yields a sequence's events from its first on, through any fault, until the signal is aborted. */
export type FollowEvents = (sequence: string, signal: AbortSignal) => AsyncIterable<DrawEvent>;

/** Follows the sequences' events while the faults happen. */
export class EventReader {
  /** In the order in which they arrived. */
  readonly events: DrawEvent[] = [];
  /** The errors that ended a stream. */
  readonly failures: Violation[] = [];
  readonly #reached = new Map<string, number>();
  readonly #stopping = new AbortController();

  start(follow: FollowEvents, sequences: readonly string[]): void {
    for (const sequence of sequences) void this.#read(follow, sequence);
  }

  /** Whether the reader has got as far as the numbers that these calls returned. */
  hasReached(calls: readonly Call[]): boolean {
    return calls.every((call) => call.outcome !== "ok" || call.last <= (this.#reached.get(call.sequence) ?? 0));
  }

  stop(): void {
    this.#stopping.abort();
  }

  async #read(follow: FollowEvents, sequence: string): Promise<void> {
    try {
      for await (const event of follow(sequence, this.#stopping.signal)) {
        this.events.push(event);
        this.#reached.set(sequence, event.last);
      }
    } catch (error) {
      const message = `the events of ${sequence} ended with "${errorText(error)}"`;
      this.failures.push({ rule: "expected errors only", message, calls: [] });
    }
  }
}

function checkSequence(sequence: string, events: readonly DrawEvent[], calls: readonly Call[]): Violation[] {
  let reached = 0;
  for (const { first, last } of events) {
    if (first !== reached + 1) {
      const message = `${sequence}: the reader expected the event of number ${reached + 1}, but got that of ${first}`;
      return [{ rule: "events", message, calls: [] }];
    }
    reached = last;
  }
  const byNumber = new Map(events.map((event) => [event.first, event]));
  const missed = issuing(calls).find((call) => {
    if (call.sequence !== sequence || call.first > reached) return false;
    const event = byNumber.get(call.first);
    // A reservation only gets its document when it is confirmed.
    return event?.last !== call.last || (call.op !== "reserve" && event.document !== call.document);
  });
  if (missed === undefined) return [];
  return [{ rule: "events", message: `${sequence}: no event matches the draw of ${missed.first}`, calls: [missed] }];
}

/** Checks each sequence as far as the reader got. The run itself waits until that is the end. */
export function checkEvents(events: readonly DrawEvent[], calls: readonly Call[]): Violation[] {
  return [...new Set(events.map(({ sequence }) => sequence))].flatMap((sequence) => {
    const own = events.filter((event) => event.sequence === sequence);
    return checkSequence(sequence, own, calls);
  });
}
