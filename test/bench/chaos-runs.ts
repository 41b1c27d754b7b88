import type { Call } from "../../bench/chaos/history.js";
import { PAUSE_MAX_MS, type Run } from "../../bench/chaos/run.js";
import { runOfCalls } from "../../bench/chaos/saved-history.js";

/** A call that starts at `atMs` and takes 2 ms. */
export function call(
  atMs: number,
  op: Call["op"],
  result: number | "failed" | "unknown" | "unexpected",
  document = `d${atMs}`,
): Call {
  const request = op === "read" ? { op, document: "", count: 0 } : { op, document, count: 1 };
  const times = { start_us: atMs * 1000, end_us: (atMs + 2) * 1000 };
  const common = {
    id: atMs,
    caller: 0,
    protocol: "rest",
    retries: false,
    sequence: "S",
    ...request,
    ...times,
  } as const;
  if (typeof result === "number") return { ...common, outcome: "ok", first: result, last: result };
  return { ...common, outcome: result, error: "<b>reason</b>" };
}

/** A history without violations: 20 draws, each followed by a read that sees its number. */
export const CORRECT = Array.from({ length: 20 }, (_, at) => [
  call(at * 10, "draw", at + 1),
  call(at * 10 + 5, "read", at + 1),
]).flat();

export function runWith(calls: readonly Call[], faults: Run["faults"] = []): Run {
  return { ...runOfCalls("Folio", calls), durationMs: 1000, pauseMaxMs: PAUSE_MAX_MS, faults, unchecked: {} };
}
