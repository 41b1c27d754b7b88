import { isMissingId, missingValueProblem } from "../../sequence/public/advice.js";

/**
 * Says why a new request can't have this idempotency key; undefined if it can. Apply accepts any key, and would take
 * the next equal order or sale for a retry, so the backends ask before they propose.
 * @param prefix the sequence that numbers the request, if any
 */
export function placeholderKeyProblem(key: string, prefix?: string): string | undefined {
  if (!isMissingId(key, prefix)) return undefined;
  const problem = missingValueProblem("the idempotency key", key);
  return `${problem}, so other requests would count as retries of this one: give each its own key`;
}
