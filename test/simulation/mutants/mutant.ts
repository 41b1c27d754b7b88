/** A bug to plant in a copy of the compiled product: production cannot reach it. */
export interface Mutant {
  readonly name: string;
  /** The bug's number among the classic bugs (test/raft/scenarios), or a name. */
  readonly bug: string;
  readonly patches: readonly Patch[];
}

export interface Patch {
  /** The compiled file's path, relative to the folder that holds src/. */
  readonly file: string;
  /** Must occur exactly once: a source that changes breaks its mutants loudly. */
  readonly find: string;
  readonly replace: string;
}
