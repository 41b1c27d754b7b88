import type { Authorisation } from "../auth/api-keys.js";
import type { Caller } from "../schema/caller.js";
import { authProblem, Problem } from "../schema/problem.js";

type Grant = Pick<Caller, "isAdministrator" | "isRestricted" | "readablePrefixes">;

/**
 * Decides whether a read may return what it has found. A call is admitted by the keys that the node has when it
 * arrives, and may then wait until the node has caught up. By then the node may know that the key was revoked, or that
 * keys are mandatory. So every read is authorized again, after it has its data.
 * @param admitted what the call was allowed when it arrived, which is what its handler has filtered by
 * @param current the same credentials, checked now
 * @throws Problem
 */
export function requireStillAdmitted(admitted: Grant, current: Authorisation): void {
  if (!current.ok) throw authProblem(current);
  if (!isNarrower(current, admitted)) return;
  const message = "the API key's permissions changed during the request: send it again";
  throw new Problem("NOT_EXECUTED", message);
}

/** Runs `confirm` when a read has ended. It also replaces the read's error, because "not found" is data too. */
export async function confirmAfter<Result>(
  read: Promise<Result>,
  confirm: () => void | Promise<void>,
): Promise<Result> {
  try {
    return await read;
  } finally {
    await confirm();
  }
}

function isNarrower(current: Grant, before: Grant): boolean {
  if (before.isAdministrator === true && current.isAdministrator !== true) return true;
  if (before.isRestricted !== true && current.isRestricted === true) return true;
  const readable = current.readablePrefixes;
  if (readable === undefined) return false;
  return before.readablePrefixes?.every((pattern) => readable.includes(pattern)) !== true;
}
