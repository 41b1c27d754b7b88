/** A checker's finding. The first one ends the run. */
export interface Violation {
  /** The checker's name, for the table of mutants. */
  readonly checker: string;
  readonly message: string;
}

export type ReportViolation = (checker: string, message: string) => void;
