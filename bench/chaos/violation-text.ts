import { concernsSafety } from "./checks.js";
import type { Call, Violation } from "./history.js";
import { describeFault, type InjectedFault } from "./run.js";

export function inSeconds(timeMs: number): string {
  return `${(timeMs / 1000).toFixed(1)} s`;
}

/** The fault that was in effect at any time of a stretch, or else the last one before it; "" in a run without faults. */
export function faultAt(faults: readonly InjectedFault[], fromMs: number, toMs = fromMs): string {
  const fault = faults.findLast((one) => one.fromMs <= toMs);
  if (fault === undefined) return faults.length === 0 ? "" : "before the first fault";
  return `${fromMs <= fault.toMs ? "during" : `${inSeconds(fromMs - fault.toMs)} after`} ${describeFault(fault)}`;
}

export function faultOfCall(faults: readonly InjectedFault[], { start_us, end_us }: Call): string {
  return faultAt(faults, start_us / 1000, end_us / 1000);
}

export function describeCall({ id, op, list, number }: Call): string {
  return `#${id} ${op}${number === undefined ? "" : ` of ${number}`}${list === undefined ? "" : " in a list"}`;
}

export function describeResult(call: Call): string {
  if (call.outcome !== "ok") return `${call.outcome}: ${call.error}`;
  if (call.number === call.last) return "ok";
  return call.first === call.last ? String(call.last) : `${call.first} to ${call.last}`;
}

/** A violation's message, with the fault at that time if it has no calls that show one. */
export function describeViolation({ message, atMs }: Violation, faults: readonly InjectedFault[]): string {
  return atMs === undefined ? message : `${message} at ${inSeconds(atMs)} ${faultAt(faults, atMs)}`.trimEnd();
}

export function violationLines(violation: Violation, faults: readonly InjectedFault[] = []): string[] {
  const seconds = (timeUs: number) => (timeUs / 1e6).toFixed(6);
  const lines = violation.calls.map((call) => {
    const node = call.node ?? call.resent_to;
    const what = `${describeCall(call)}, ${call.document || call.sequence}${node === undefined ? "" : `, at node ${node}`}`;
    const when = `${seconds(call.start_us)} to ${seconds(call.end_us)} s ${faultOfCall(faults, call)}`.trimEnd();
    return `  ${what}, ${when}: ${describeResult(call)}`;
  });
  const heading = concernsSafety(violation) ? "WRONG" : "FAILED";
  return [`${heading}: ${violation.rule}: ${describeViolation(violation, faults)}`, ...lines];
}
