export interface Finding {
  /** The subject: "the cluster", a node or a sequence. */
  readonly about: string;
  readonly problem: string;
  /** The advice for the operator. */
  readonly remedy: string;
  /** The alert of docs/operations/alerts.md that explains more. */
  readonly alert?: string;
}

/** A check that failed is a finding too, so that its silence isn't read as an all-clear. */
export function unchecked(what: string, error: unknown): Finding {
  const problem = `couldn't check ${what}: ${(error as Error).message}`;
  return { about: "the cluster", problem, remedy: "run folio doctor again" };
}
