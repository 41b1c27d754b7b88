// What the calls that take a list have in common. Each item is an ordinary command, so the log and the audit trail know
// nothing of lists, and a list is not a transaction.

import { type TSchema, Type } from "typebox";
import { OperatingFailure } from "../../../lib/errors.js";
import type { EndpointContext } from "../endpoint/context.js";
import { Problem, toProblem } from "../schema/problem.js";
import { withPurpose } from "../schema/purpose.js";

export const ITEMS_MAX = 1000;
/** How many rejections an error's message quotes. Its `errors` list them all. */
const QUOTED_MAX = 5;

/** The request field that holds the list. */
type ListField = "numbers" | "documents";
export type Outcome<Result> = Result | Problem;

export const listRoute = { access: "drawer", tag: "numbers", bodyBytesMax: 1_048_576 } as const;

export function listField<Item extends TSchema>(field: ListField, item: Item, purpose: string) {
  const limits = { minItems: 1, maxItems: ITEMS_MAX, description: `an array of 1 to ${ITEMS_MAX} ${field}` };
  return withPurpose(Type.Array(item, limits), purpose);
}

interface List<Result> {
  readonly field: ListField;
  readonly length: number;
  /** What happens to an item that succeeds, such as "confirmed". */
  readonly done: string;
  /** Runs the item at `start` and as many after it as fit into one turn of the event loop. */
  runSlice(start: number): Promise<readonly Outcome<Result>[]>;
}

/**
 * Runs a list one slice at a time, so that it never has more than a slice in the queue that other callers share.
 * @returns every item's result, in the order of the list
 * @throws Problem if any item is rejected, after the others have run
 */
export async function runList<Result>(list: List<Result>, context: EndpointContext): Promise<Result[]> {
  const outcomes: Outcome<Result>[] = [];
  while (outcomes.length < list.length) {
    await context.shared(SliceTurns).next();
    const slice = await list.runSlice(outcomes.length);
    // A failure of the cluster ends the call. `trackCommits` reports it as unknown if part of the list has taken effect.
    const failure = slice.find((outcome) => outcome instanceof Problem && outcome.status >= 500);
    if (failure !== undefined) throw failure;
    outcomes.push(...slice);
  }
  return requireAll(list, outcomes);
}

/** Turns an item's expected error into its outcome. */
export function asOutcome(error: unknown): Problem {
  if (error instanceof Problem || error instanceof OperatingFailure) return toProblem(error);
  throw error;
}

/** Captured early, because the tests of a program that embeds Folio may install fake timers. */
const { setImmediate: afterInput } = globalThis;

/** Starts one slice per turn of the event loop, so that any number of concurrent calls can't hold up the node. */
class SliceTurns {
  #newest = Promise.resolve();

  next(): Promise<void> {
    this.#newest = this.#newest.then(() => new Promise((resolve) => afterInput(resolve)));
    return this.#newest;
  }
}

function requireAll<Result>(list: List<Result>, outcomes: readonly Outcome<Result>[]): Result[] {
  const results = outcomes.filter((outcome): outcome is Result => !(outcome instanceof Problem));
  const first = outcomes.find((outcome) => outcome instanceof Problem);
  if (first === undefined) return results;
  const errors = outcomes.flatMap((outcome, index) => {
    if (!(outcome instanceof Problem)) return [];
    const field = `${list.field}/${index}`;
    return { field, expected: outcome.errors[0]?.expected ?? outcome.message, message: `${field}: ${outcome.message}` };
  });
  const quoted = errors.slice(0, QUOTED_MAX).map(({ message }) => message);
  if (errors.length > QUOTED_MAX) quoted.push(`and ${errors.length - QUOTED_MAX} more`);
  const message = `${list.done} ${results.length} of ${list.length} ${list.field}, and rejected ${quoted.join("; ")}`;
  const kind = results.length > 0 ? "partlyDone" : first.kind;
  throw new Problem(first.code, message, { errors, kind, principal: first.principal });
}
