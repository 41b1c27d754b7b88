import { errorText } from "../../src/lib/thrown.js";
import { type Call, type Change, isChange, issuing, type Violation } from "./history.js";

export interface NumberEvent {
  /** Absent if the event issued its numbers, as a draw, a batch or a reservation does. */
  readonly change?: Change;
  readonly sequence: string;
  readonly document: string;
  /** Only for a reservation, which has no document yet: the `correlation_id` under which its caller sent the document. */
  readonly reservedFor?: string;
  readonly first: number;
  readonly last: number;
}

/** Yields a sequence's events from its first on, through any fault, until the signal is aborted. */
export type FollowEvents = (sequence: string, signal: AbortSignal) => AsyncIterable<NumberEvent>;

/** Follows the sequences' events while the faults happen. */
export class EventReader {
  /** In the order in which they arrived. */
  readonly events: NumberEvent[] = [];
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
        if (event.change === undefined) this.#reached.set(sequence, event.last);
      }
    } catch (error) {
      const message = `the events of ${sequence} ended with "${errorText(error)}"`;
      this.failures.push({ rule: "expected errors only", message, calls: [] });
    }
  }
}

function checkDraws(sequence: string, events: readonly NumberEvent[], calls: readonly Call[]): Violation | undefined {
  const draws = events.filter(({ change }) => change === undefined);
  const issued = issuing(calls);
  let reached = 0;
  for (const { first, last } of draws) {
    if (first !== reached + 1) {
      const message = `${sequence}: the reader expected the event of number ${reached + 1}, but got that of ${first}`;
      return { rule: "events", message, calls: issued.filter((call) => [reached + 1, first].includes(call.first)) };
    }
    reached = last;
  }
  const byNumber = new Map(draws.map((event) => [event.first, event]));
  const missed = issued.find((call) => {
    if (call.first > reached) return false;
    const event = byNumber.get(call.first);
    // A reservation only gets its document when it is confirmed.
    return event?.last !== call.last || (call.op !== "reserve" && event.document !== call.document);
  });
  return (
    missed && { rule: "events", message: `${sequence}: no event matches the draw of ${missed.first}`, calls: [missed] }
  );
}

/**
 * Checks that the audit trail has at most one reservation for each call. The history alone can't show that a call was
 * executed twice, because any other call with an unknown outcome would explain the extra number.
 */
function checkReservations(
  sequence: string,
  events: readonly NumberEvent[],
  calls: readonly Call[],
): Violation | undefined {
  // Callers never retry a reservation, so each of these documents has one call.
  const causes = new Map(calls.filter(({ op }) => op === "reserve").map((call) => [call.document, call]));
  const reserved = new Map<string, number>();
  for (const { reservedFor, first } of events) {
    if (reservedFor === undefined) continue;
    const cause = causes.get(reservedFor);
    const violation = (problem: string): Violation => ({
      rule: "events",
      message: `${sequence}: ${problem}`,
      calls: cause === undefined ? [] : [cause],
    });
    if (cause === undefined || cause.outcome === "failed")
      return violation(`the reader got the reservation of ${first} although no call can have made it`);
    const earlier = reserved.get(reservedFor);
    if (earlier !== undefined) return violation(`one call was executed twice, and reserved ${earlier} and ${first}`);
    reserved.set(reservedFor, first);
  }
  return undefined;
}

/**
 * @param cause the call that asked for this change, unless it certainly failed
 * @param earlier the calls behind the number's changes so far; undefined before the event of its draw
 */
function problemOf(event: NumberEvent, cause: Call | undefined, earlier: readonly Call[] | undefined): string {
  if (cause === undefined) return "although no call can have made it";
  if (earlier?.includes(cause)) return "twice";
  if (earlier === undefined || earlier.some(({ start_us }) => start_us > cause.start_us)) return "out of order";
  const givesDocument = cause.op === "confirm" && cause.reservation !== undefined;
  return givesDocument && event.document !== cause.document ? "with another document" : "";
}

function checkChanges(sequence: string, events: readonly NumberEvent[], calls: readonly Call[]): Violation | undefined {
  const issued = issuing(calls);
  const changes = calls.filter(isChange);
  const violation = (number: number, problem: string): Violation => ({
    rule: "events",
    message: `${sequence}: ${problem}`,
    calls: [...issued.filter(({ first }) => first === number), ...changes.filter((call) => call.number === number)],
  });
  const possible = changes.filter(({ outcome }) => outcome !== "failed");
  const causes = new Map(possible.map((call) => [`${call.op} of ${call.number}`, call]));
  const seen = new Map<number, Call[]>();
  for (const event of events) {
    for (let number = event.first; number <= event.last; number++) {
      if (event.change === undefined) {
        seen.set(number, []);
        continue;
      }
      const name = `${event.change} of ${number}`;
      const problem = problemOf(event, causes.get(name), seen.get(number));
      if (problem !== "") return violation(number, `the reader got the ${name} ${problem}`);
      seen.get(number)?.push(causes.get(name) as Call);
    }
  }
  // A change that ended before a draw started comes before that draw in the events.
  const readUntilUs = issued.reduce(
    (latest, { last, start_us }) => (seen.has(last) ? Math.max(latest, start_us) : latest),
    Number.NEGATIVE_INFINITY,
  );
  const missed = changes.find(
    (call) => call.outcome === "ok" && call.end_us < readUntilUs && !seen.get(call.number)?.includes(call),
  );
  return missed && violation(missed.number, `no event matches the ${missed.op} of ${missed.number}`);
}

/** Checks each sequence as far as the reader got. The run itself waits until that is the end. */
export function checkEvents(events: readonly NumberEvent[], calls: readonly Call[]): Violation[] {
  return [...new Set(events.map(({ sequence }) => sequence))].flatMap((sequence) => {
    const ownEvents = events.filter((event) => event.sequence === sequence);
    const ownCalls = calls.filter((call) => call.sequence === sequence);
    return (
      checkDraws(sequence, ownEvents, ownCalls) ??
      checkReservations(sequence, ownEvents, ownCalls) ??
      checkChanges(sequence, ownEvents, ownCalls) ??
      []
    );
  });
}
