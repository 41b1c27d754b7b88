/** A deliberate break of programs that were written for the last release. */
export interface Break {
  /**
   * The check that fails because of it: a whole sentence from `npm run check -- callers`, the title of a released
   * client test, or the name of a released behaviour in clients/behaviours.yaml.
   */
  readonly failures: readonly string[];
  /** Words of its upgrade step in CHANGELOG.md. */
  readonly step: string;
}

/** The breaks since the last release. Empty the list after `npm run freeze` has added a release. */
export const BREAKS: readonly Break[] = [
  {
    failures: [
      "a document reference such as `order-17-undefined` is accepted, with a warning from the client and from doctor",
    ],
    step: "Fix callers whose ids or keys end in `undefined`",
  },
];
