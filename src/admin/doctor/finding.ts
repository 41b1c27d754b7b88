export interface Finding {
  /** The subject: "the cluster", a node or a sequence. */
  readonly about: string;
  readonly problem: string;
  /** The advice for the operator. */
  readonly remedy: string;
  /** The alert of docs/operations/alerts.md that explains more. */
  readonly alert?: string;
}
