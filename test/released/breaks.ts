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

const PREFIX = "^[A-Za-z0-9_-][A-Za-z0-9._-]{0,49}$";
const TENANTS_PREFIX = "^[A-Za-z0-9_-][A-Za-z0-9._-]{0,63}:[A-Za-z0-9_-][A-Za-z0-9._-]{0,49}$";
const PATTERN = `${PREFIX}|^\\*$|^(?:[A-Za-z0-9_-][A-Za-z0-9._-]{0,63}|\\*):(?:[A-Za-z0-9_-][A-Za-z0-9._-]{0,49}|\\*)$`;

/** The breaks since the last release. Empty the list after `npm run freeze` has added a release. */
export const BREAKS: readonly Break[] = [
  {
    failures: [
      "a document reference such as `invoice-undefined` is accepted, with a warning from the client and from doctor",
    ],
    step: "as an id, key, tenant or site",
  },
  {
    failures: [
      "folio keys end is gone",
      "folio keys end --api-key is gone",
      "folio keys end --ca is gone",
      "folio keys end --deadline is gone",
      "folio keys end --output is gone",
      "folio keys end --server is gone",
      "folio keys end --token is gone",
      "folio keys end -o is gone",
      "folio keys end argument:0 is gone",
      "folio keys make is gone",
      "folio keys make --api-key is gone",
      "folio keys make --ca is gone",
      "folio keys make --calls-per-minute is gone",
      "folio keys make --deadline is gone",
      "folio keys make --output is gone",
      "folio keys make --prefixes is gone",
      "folio keys make --role is gone",
      "folio keys make --server is gone",
      "folio keys make --sites is gone",
      "folio keys make --token is gone",
      "folio keys make --yes is gone",
      "folio keys make -o is gone",
      "folio keys make -y is gone",
      "folio keys make argument:0 is gone",
    ],
    step: "Replace `folio keys make` with `folio keys create`",
  },
  {
    failures: ["gaps", "unconfirmed"].map(
      (route) =>
        `rest GET:/api/v1/${route}/{prefix} path:prefix has \`pattern=${PATTERN}\` now, and had \`pattern=${PREFIX}|${TENANTS_PREFIX}|${PATTERN}\``,
    ),
    step: "has a shorter pattern for the prefix of gaps and unconfirmed numbers",
  },
];
