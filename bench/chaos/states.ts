import { type Call, type Change, isChange, issuing, type SuccessfulCall, type Violation } from "./history.js";

export interface StateRange {
  readonly first: number;
  readonly last: number;
  readonly state: string;
}

/** What one node said about a sequence's numbers after the last fault. */
export interface NodeStates {
  readonly node: number;
  readonly sequence: string;
  /** When the benchmark began to ask, on the clock of the calls. */
  readonly start_us: number;
  /** A number that is in none of them is confirmed. If it changed between two pages, the later range counts. */
  readonly ranges: readonly StateRange[];
}

const STATE_AFTER: Readonly<Record<Change, string>> = { confirm: "confirmed", release: "released", void: "void" };

/** The calls of each number of a sequence: the one that issued it, and its changes in the order in which they ended. */
function callsByNumber(calls: readonly Call[], sequence: string) {
  const own = calls.filter((call) => call.sequence === sequence);
  const changes = new Map<string, (Call & { readonly op: Change })[]>();
  for (const call of own.filter(isChange)) changes.set(call.document, [...(changes.get(call.document) ?? []), call]);
  return issuing(own).map((issued) => ({ issued, changes: changes.get(issued.document) ?? [] }));
}

/**
 * Tells whether a reservation must have expired before the nodes were asked. Only the cluster's own time shows that: after
 * a leader's clock ran ahead, that time stands still until the other clocks have caught up.
 */
function expiryTest(calls: readonly Call[], askedAtUs: number): (reserved: SuccessfulCall) => boolean {
  const reachedMs = calls.reduce((latest, call) => {
    if (call.outcome !== "ok" || call.generated_at === undefined || call.end_us > askedAtUs) return latest;
    return Math.max(latest, Date.parse(call.generated_at));
  }, 0);
  return ({ expires_at }) => expires_at !== undefined && Date.parse(expires_at) <= reachedMs;
}

function statesWithoutChange(issued: SuccessfulCall, hasExpired: boolean): string[] {
  if (issued.op !== "reserve") return ["issued"];
  if (hasExpired) return ["released"];
  return issued.ttl_seconds === undefined ? ["reserved"] : ["reserved", "released"];
}

/** The first number whose state at this node contradicts its calls, with a count of all such numbers. */
function checkNode({ node, sequence, start_us, ranges }: NodeStates, calls: readonly Call[]): Violation[] {
  const found = new Map<number, string>();
  for (const { first, last, state } of ranges)
    for (let number = first; number <= last; number++) found.set(number, state);
  const hasExpired = expiryTest(calls, start_us);
  const wrong = callsByNumber(calls, sequence).flatMap(({ issued, changes }) => {
    const acknowledged = changes.findLast(({ outcome }) => outcome === "ok");
    const uncertain = changes.filter(({ outcome }) => outcome === "unknown" || outcome === "unexpected");
    const expected = [
      ...(acknowledged === undefined
        ? statesWithoutChange(issued, hasExpired(issued))
        : [STATE_AFTER[acknowledged.op]]),
      ...uncertain.map(({ op }) => STATE_AFTER[op]),
    ];
    const state = found.get(issued.first) ?? "confirmed";
    return expected.includes(state) ? [] : { issued, changes, state, expected };
  });
  if (wrong[0] === undefined) return [];
  const { issued, changes, state, expected } = wrong[0];
  const others = wrong.length > 1 ? ` (it has ${wrong.length} numbers in a wrong state)` : "";
  const message = `number ${issued.first} of ${sequence} must be ${expected.join(" or ")}, but node ${node} says that it is ${state}${others}`;
  return [{ rule: "changes hold", message, calls: [issued, ...changes] }];
}

/** Checks that each number has, at every node, the state that its calls left it in. */
export function checkStates(states: readonly NodeStates[], calls: readonly Call[]): Violation[] {
  return states.flatMap((atNode) => checkNode(atNode, calls));
}

/** How many reservations the nodes had to show as expired. */
export function countExpired([first]: readonly NodeStates[], calls: readonly Call[]): number {
  return first === undefined ? 0 : issuing(calls).filter(expiryTest(calls, first.start_us)).length;
}
