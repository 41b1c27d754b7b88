import { propertiesOf } from "../../lib/properties.js";
import type { Attempt, Draws } from "./draws.js";

/**
 * Wraps the whole body of a transaction. Pass the result straight to the function that runs the transaction. The body
 * gets new draws each time it runs, followed by that function's own arguments.
 */
export type WithDraws = <Arguments extends unknown[], Result>(
  body: (draws: Draws, ...rest: Arguments) => Result | PromiseLike<Result>,
) => (...rest: Arguments) => Promise<Result>;

/** One execution of a transaction's body. */
interface Execution {
  readonly draws: Attempt;
  readonly body: unknown;
  /** Undefined while the body is running. */
  end?: "returned" | { readonly thrown: unknown };
}

/**
 * Works out what became of each attempt from two things: how its body ended, and how the transaction did. A rollback
 * is only certain if the body threw, and the transaction then failed with that error or ran the same body again.
 */
export async function run<Result>(
  begin: () => Attempt,
  transact: (withDraws: WithDraws) => Result | PromiseLike<Result>,
): Promise<Result> {
  let latest: Execution | undefined;
  let isOver = false;
  const withDraws: WithDraws =
    (body) =>
    async (...rest) => {
      const [earlier, execution]: [Execution | undefined, Execution] = [latest, { draws: begin(), body }];
      latest = execution;
      // Nothing would confirm its numbers any more, so it gets draws that reject every call.
      if (isOver) await execution.draws.rolledBack();
      // This comes before the body, so that the repeat can get the released numbers.
      else if (earlier !== undefined) await endRepeated(earlier, body);
      try {
        const result = await body(execution.draws, ...rest);
        execution.end = "returned";
        return result;
      } catch (thrown) {
        execution.end = { thrown };
        throw thrown;
      } finally {
        // Also after an error, because a draw that arrived after the ROLLBACK could be saved outside the transaction.
        execution.draws.committing();
      }
    };

  let result: Result;
  try {
    result = await transact(withDraws);
  } catch (error) {
    isOver = true;
    if (latest !== undefined) await endFailed(latest, error);
    throw error;
  }
  isOver = true;
  if (latest?.end === "returned") await latest.draws.committed();
  else await latest?.draws.leave("its body failed or was still running, and yet the transaction succeeded");
  return result;
}

function endRepeated({ draws, body, end }: Execution, nextBody: unknown): Promise<void> {
  // Another body could be the next part of the same transaction, after a caught error.
  if (body !== nextBody) return draws.leave("another body followed its own: call run once for each transaction");
  if (typeof end === "object") return draws.commitRejected();
  return draws.leave("its transaction was repeated, and the earlier commit may have happened");
}

function endFailed({ draws, end }: Execution, error: unknown): Promise<void> {
  if (end === "returned") return draws.rolledBack();
  if (end !== undefined && isCausedBy(error, end.thrown)) return draws.commitRejected();
  return draws.leave("its transaction failed with another error than its body, and may have been committed");
}

/** Limits the search, since causes can form a cycle. */
const CAUSES_MAX = 10;

function isCausedBy(error: unknown, thrown: unknown, depth = 0): boolean {
  if (error === thrown) return true;
  const { cause } = propertiesOf(error);
  return cause !== undefined && depth < CAUSES_MAX && isCausedBy(cause, thrown, depth + 1);
}
