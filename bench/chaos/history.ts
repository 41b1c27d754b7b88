import type { Operation } from "../history/history.js";
import { judge } from "../history/judge.js";

export interface Request {
  readonly op: "draw" | "batch" | "reserve" | "confirm" | "read";
  readonly sequence: string;
  /** Calls with the same document must return the same numbers. Empty for a read. */
  readonly document: string;
  /** How many numbers the call asks for; 0 for a read. */
  readonly count: number;
  /** The id of the reservation to confirm. */
  readonly reservation?: string | undefined;
  /** The node that is asked for an old document's numbers after the last fault. */
  readonly resent_to?: number;
}

/**
 * A read returns the sequence's counter as both `first` and `last`. A failed call was certainly not executed, and an unknown
 * one may have been. An unexpected response is one that no fault explains, such as a 400 or a 500.
 */
export type Result =
  | { readonly outcome: "ok"; readonly first: number; readonly last: number; readonly reservation?: string | undefined }
  | { readonly outcome: "failed" | "unknown" | "unexpected"; readonly error: string };

/** A call with all its retries, as a line of `--history` holds it (docs/chaos.md). */
export type Call = Request &
  Result & {
    readonly id: number;
    readonly caller: number;
    readonly protocol: "rest" | "grpc";
    readonly retries: boolean;
    /** Microseconds since the end of the warm-up; negative during it. */
    readonly start_us: number;
    readonly end_us: number;
  };

export type SuccessfulCall = Call & { readonly outcome: "ok" };

export interface Violation {
  readonly rule: string;
  readonly message: string;
  /** The calls that contradict each other. */
  readonly calls: readonly Call[];
}

export function isSuccessful(call: Call): call is SuccessfulCall {
  return call.outcome === "ok";
}

/** The calls that returned new numbers: the first successful call of each document. */
export function issuing(calls: readonly Call[]): SuccessfulCall[] {
  const seen = new Set([""]);
  return calls.filter(isSuccessful).filter(({ document }) => !seen.has(document) && seen.add(document));
}

function operationId(call: Call): string {
  return call.op === "read" ? `#${call.id}` : call.document;
}

function toOperations(call: Call): Operation[] {
  const timed = { id: operationId(call), invoked: call.start_us, returned: call.end_us };
  if (call.outcome === "ok") {
    const { op, count, first, last } = call;
    if (op === "read") return [{ ...timed, kind: "read", epoch: 0, current: last }];
    return [{ ...timed, kind: "draw", count, outcome: { kind: "drawn", epoch: 0, first, last } }];
  }
  if (call.outcome === "failed" || call.op === "read" || call.op === "confirm") return [];
  const returned = Number.POSITIVE_INFINITY;
  return [{ ...timed, returned, kind: "draw", count: call.count, outcome: { kind: "unknown" } }];
}

/**
 * Finds a number that went to two documents. `judge` would also reject it, but often as an ordering violation between
 * other calls, which is harder to understand.
 */
function findDuplicate(sequence: string, calls: readonly Call[]): Violation | undefined {
  const owners = new Map<number, Call>();
  for (const call of calls.filter(isSuccessful)) {
    if (call.op === "read") continue;
    for (let number = call.first; number <= call.last; number++) {
      const owner = owners.get(number) ?? call;
      owners.set(number, owner);
      if (owner.document === call.document) continue;
      const message = `number ${number} of ${sequence} went to two documents`;
      return { rule: "no number twice", message, calls: [owner, call] };
    }
  }
  return undefined;
}

function checkSequence(sequence: string, calls: readonly Call[]): Violation | undefined {
  const duplicate = findDuplicate(sequence, calls);
  if (duplicate !== undefined) return duplicate;
  const verdict = judge({ start: 1, step: 1, operations: calls.flatMap(toOperations) });
  if (verdict.kind === "linearizable") return undefined;
  const involved = calls.filter((call) => verdict.ids.includes(operationId(call)));
  return { rule: verdict.rule, message: `${sequence}: ${verdict.message}`, calls: involved };
}

const UNEXPECTED_SHOWN_MAX = 5;

/** @returns the first violation in each sequence, and one for all unexpected responses */
export function checkHistory(calls: readonly Call[]): Violation[] {
  const violations = [...new Set(calls.map(({ sequence }) => sequence))].flatMap((sequence) => {
    const own = calls.filter((call) => call.sequence === sequence);
    return checkSequence(sequence, own) ?? [];
  });
  const unexpected = calls.filter(({ outcome }) => outcome === "unexpected");
  if (unexpected.length === 0) return violations;
  const message = `no fault explains the response to ${unexpected.length} of the calls`;
  return [...violations, { rule: "expected errors only", message, calls: unexpected.slice(0, UNEXPECTED_SHOWN_MAX) }];
}

/** Finds an old document that got other numbers after the last fault. */
export function checkOldDocuments(calls: readonly Call[]): Violation[] {
  const originals = new Map(issuing(calls).map((call) => [call.document, call]));
  for (const call of calls.filter(isSuccessful)) {
    const original = originals.get(call.document) ?? call;
    if (call.resent_to === undefined || (call.first === original.first && call.last === original.last)) continue;
    const message = `node ${call.resent_to} gave an old document of ${call.sequence} another number`;
    return [{ rule: "old documents", message, calls: [original, call] }];
  }
  return [];
}

/** Finds a counter that went back. @param downAtMs a time at which all nodes were without power */
export function checkPowerCut(calls: readonly Call[], downAtMs: number): Violation[] {
  const highest = new Map<string, SuccessfulCall>();
  for (const call of issuing(calls)) {
    const before = highest.get(call.sequence);
    if (call.end_us < downAtMs * 1000 && call.last > (before?.last ?? 0)) highest.set(call.sequence, call);
    if (before === undefined || call.start_us < downAtMs * 1000 || call.first > before.last) continue;
    const message = `${call.sequence} had reached ${before.last} before the power cut, and issued ${call.first} after it`;
    return [{ rule: "power cut", message, calls: [before, call] }];
  }
  return [];
}

export const PLANTS = ["stale-read", "duplicate"] as const;
export type Plant = (typeof PLANTS)[number];

/**
 * Falsifies one response in the second half of a history, to show that the checks notice. A duplicate repeats the number of the
 * draw before it, and a stale read misses only the last draw that ended before it began.
 */
export function plant(calls: readonly Call[], kind: Plant): Call[] {
  const successful = calls.filter(isSuccessful);
  const victim = successful
    .slice(successful.length >> 1)
    .find(({ op }) => op === (kind === "duplicate" ? "draw" : "read"));
  const earlier = successful.findLast(
    ({ op, document, end_us }) => op === "draw" && document !== victim?.document && end_us < (victim?.start_us ?? 0),
  );
  if (victim === undefined || earlier === undefined) throw new Error(`too few calls succeeded to plant a ${kind}`);
  const number = kind === "duplicate" ? earlier.last : earlier.last - 1;
  return calls.map((call) => (call === victim ? { ...victim, first: number, last: number } : call));
}
