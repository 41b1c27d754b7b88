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
  {
    failures: ["folio restore --yes is gone", "folio restore -y is gone"],
    step: "Remove `--yes` and `-y` from scripts that run `folio restore`",
  },
  {
    failures: ["rest GET:/api/v1/cluster 200:application/json.pause_after_restore is gone"],
    step: "Don't read `pause_after_restore`",
  },
  {
    failures: ["client_id", "correlation_id", "generated_by"].map(
      (field) => `rest POST:/api/v1/cluster/backups application/json.${field} is gone`,
    ),
    step: "Don't send `client_id`, `generated_by` or `correlation_id`",
  },
];
