import type { Operation, Verdict } from "../history/history.js";
import { judge } from "../history/judge.js";

export const CHANGES = ["confirm", "release", "void"] as const;
export type Change = (typeof CHANGES)[number];
export const OPS = ["draw", "batch", "reserve", ...CHANGES, "read"] as const;

export interface Request {
  readonly op: (typeof OPS)[number];
  readonly sequence: string;
  /** Calls with the same document must return the same numbers. Empty for a read. */
  readonly document: string;
  /** How many numbers the call asks for; 0 for a read. */
  readonly count: number;
  /** The number that a confirm, release or void changes. */
  readonly number?: number;
  /** A change names its number by these two, or else by the id of its reservation. */
  readonly full_number?: string | undefined;
  readonly message_id?: string | undefined;
  readonly reservation?: string | undefined;
  /** Only for a reservation that is left to expire. */
  readonly ttl_seconds?: number;
  /** The draw has long texts, to fill the log. */
  readonly padded?: true;
  /** The entries of a list are recorded as separate calls, which share this id. */
  readonly list?: number;
  /** The node that is asked for an old document's numbers after the last fault. */
  readonly resent_to?: number;
}

/** What a successful call returned. A read returns the sequence's counter as both `first` and `last`. */
export interface Numbers extends Pick<Request, "full_number" | "message_id" | "reservation"> {
  readonly first: number;
  readonly last: number;
  /** The cluster's time of a draw, and the time at which a reservation expires (RFC 3339). */
  readonly generated_at?: string | undefined;
  readonly expires_at?: string | undefined;
}

/**
 * A failed call was certainly not executed, and an unknown one may have been. An unexpected response is one that no fault
 * explains, such as a 400 or a 500.
 */
export interface Failure {
  readonly outcome: "failed" | "unknown" | "unexpected";
  readonly error: string;
}

export type Result = (({ readonly outcome: "ok" } & Numbers) | Failure) & {
  /** The node whose attempt had this outcome. Absent if Folio's client failed, since it picks the nodes itself. */
  readonly node?: number | undefined;
};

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
  /** When a node reported it, in milliseconds on the run's clock. */
  readonly atMs?: number;
}

export function isChange(call: Call): call is Call & { readonly op: Change; readonly number: number } {
  return call.number !== undefined && CHANGES.some((change) => change === call.op);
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
  if (call.outcome === "failed" || call.op === "read" || CHANGES.some((change) => change === call.op)) return [];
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

/**
 * The calls that decide when a document or read took effect: the first that may have been executed, and the first that
 * succeeded. A document may have been resent any number of times.
 */
function decidingCalls(calls: readonly Call[], id: string): Call[] {
  const own = calls.filter((call) => operationId(call) === id && call.outcome !== "failed");
  const [earliest] = own.toSorted((one, other) => one.start_us - other.start_us);
  return [...new Set([earliest, own.find(isSuccessful)])].filter((call) => call !== undefined);
}

function describeNumbers({ first, last }: Pick<Numbers, "first" | "last">): string {
  return first === last ? `number ${first}` : `numbers ${first} to ${last}`;
}

/** Puts the checker's verdict in the benchmark's terms, which have no epochs, and picks the calls that show it. */
function explain({ rule, message, ids }: Extract<Verdict, { kind: "broken" }>, calls: readonly Call[]): Violation {
  const successful = calls.filter(isSuccessful);
  const [one, other] = ids.map((id) => successful.find((call) => operationId(call) === id));
  if (rule === "one key, one answer" && one !== undefined) {
    const differing = successful.find(
      ({ document, first, last }) => document === one.document && (first !== one.first || last !== one.last),
    ) as SuccessfulCall;
    const text = `a document got ${describeNumbers(one)}, and then ${describeNumbers(differing)}`;
    return { rule, message: text, calls: [one, differing] };
  }
  const involved = ids.flatMap((id) => (id === "" ? [] : decidingCalls(calls, id))).sort((a, b) => a.id - b.id);
  if (rule === "no unexplained gap" && other !== undefined) {
    const gap = { first: (one?.last ?? 0) + 1, last: other.op === "read" ? other.last : other.first - 1 };
    return { rule, message: `no call can have drawn ${describeNumbers(gap)}`, calls: involved };
  }
  if (rule !== "no number twice") return { rule, message, calls: involved };
  return { rule, message: "a response overlaps another, or has numbers that can't exist", calls: involved };
}

function checkSequence(sequence: string, calls: readonly Call[]): Violation | undefined {
  const duplicate = findDuplicate(sequence, calls);
  if (duplicate !== undefined) return duplicate;
  const verdict = judge({ start: 1, step: 1, operations: calls.flatMap(toOperations) });
  if (verdict.kind === "linearizable") return undefined;
  const violation = explain(verdict, calls);
  return { ...violation, message: `${sequence}: ${violation.message}` };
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
  // Batches and reservations have their own sequences, whose reads aren't falsified.
  const drawn = successful.find(({ op }) => op === "draw")?.sequence;
  const fits = ({ op, sequence }: Call) => sequence === drawn && op === (kind === "duplicate" ? "draw" : "read");
  // In a short run, the final resends of old documents can fill the second half, which then has no read.
  const victim = successful.slice(successful.length >> 1).find(fits) ?? successful.findLast(fits);
  const earlier = issuing(successful.filter(({ sequence }) => sequence === victim?.sequence)).findLast(
    ({ document, end_us }) => document !== victim?.document && end_us < (victim?.start_us ?? 0),
  );
  if (victim === undefined || earlier === undefined) throw new Error(`too few calls succeeded to plant a ${kind}`);
  const number = kind === "duplicate" ? earlier.last : earlier.last - 1;
  return calls.map((call) => (call === victim ? { ...victim, first: number, last: number } : call));
}
