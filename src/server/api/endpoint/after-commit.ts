// NOT_EXECUTED promises that nothing has changed, and clients retry it without a key. A read or a further command that
// fails with it only speaks for itself, so that code must not reach a caller whose change is already committed.

import { OperatingFailure } from "../../../lib/errors.js";
import type { Backend } from "../backend.js";
import { Problem } from "../schema/problem.js";
import { confirmAfter } from "./still-admitted.js";

function isExpected(error: unknown): error is Problem | OperatingFailure {
  return error instanceof Problem || error instanceof OperatingFailure;
}

function failAfterCommit(error: unknown): never {
  if (!isExpected(error) || error.code !== "NOT_EXECUTED") throw error;
  const message = `The request may have taken effect, because it only failed at a later step: ${error.message}`;
  throw new OperatingFailure("OUTCOME_UNKNOWN", message);
}

/**
 * Runs a call with a backend that notices its commits. After the first one, NOT_EXECUTED becomes OUTCOME_UNKNOWN. Every
 * endpoint's handler runs this way.
 * @param afterRead runs after each query before the first commit. Apply checks the key of a command, but a dry run or
 * an early rejection only reads
 */
export async function trackCommits<Result>(
  backend: Backend,
  call: (tracked: Backend) => Promise<Result>,
  afterRead?: () => void | Promise<void>,
): Promise<Result> {
  let mayHaveCommitted = false;
  const tracked: Backend = {
    isLeader: backend.isLeader,
    cluster: () => backend.cluster(),
    query: (query, fields, consistency, options) =>
      confirmAfter(backend.query(query, fields, consistency, options), () =>
        mayHaveCommitted ? undefined : afterRead?.(),
      ),
    propose: async (command, options) => {
      try {
        const result = await backend.propose(command, options);
        mayHaveCommitted ||= result.kind !== "refused";
        return result;
      } catch (error) {
        mayHaveCommitted ||= isExpected(error) && error.code === "OUTCOME_UNKNOWN";
        throw error;
      }
    },
  };
  try {
    return await call(tracked);
  } catch (error) {
    if (mayHaveCommitted) failAfterCommit(error);
    throw error;
  }
}

/** The same rule for a step after a commit that `trackCommits` can't see: a draw's, or one in a plugin's backend. */
export function afterCommit<Result>(step: Promise<Result>): Promise<Result> {
  return step.catch(failAfterCommit);
}

/** For a read that only adds a notice to a committed change: if it fails, the call succeeds with `fallback`. */
export function noticeOr<Notice>(fallback: NoInfer<Notice>, read: Promise<Notice>): Promise<Notice> {
  return read.catch((error: unknown) => {
    if (isExpected(error)) return fallback;
    throw error;
  });
}
