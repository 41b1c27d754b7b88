import { errorText } from "../../lib/thrown.js";

export interface Finding {
  /** The subject: "the cluster", a node or a sequence. */
  readonly about: string;
  readonly problem: string;
  /** The advice for the operator. */
  readonly remedy: string;
  /** The alert of docs/operations/alerts.md that explains more. */
  readonly alert?: string;
}

/** The finding for a check that couldn't run. Without it, the user would assume that the check had passed. */
export function unchecked(what: string, error: unknown): Finding {
  const problem = `couldn't check ${what}: ${errorText(error)}`;
  return { about: "the cluster", problem, remedy: "run folio doctor again" };
}
