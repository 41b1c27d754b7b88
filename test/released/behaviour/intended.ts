import type { Intended } from "./differences.js";

/**
 * The deliberate changes in behaviour since a release, keyed by its commit in releases.json. The test only reads the
 * last release's list, so a new release starts with an empty one. Delete the older lists when you add to a new one.
 */
export const INTENDED: Readonly<Record<string, readonly Intended[]>> = {
  a4c1f07f: [
    {
      calls: ["folio apply overlap.yaml --check -o json"],
      difference: /^body\.sequences\[0\]\.outcome: "unchanged" -> "changed"$/,
      explanation: "Applying a full export allows an overlap that a draw created",
    },
    {
      calls: ["folio reconcile RG capitals.csv --skip-others -o json"],
      difference: /^(?:exit: 0 -> 4|body\.notes\.length: 1 -> 2)$/,
      explanation: "exits with 4 if it compared no row and saw near misses",
    },
    {
      calls: ["folio import DA other-dash.csv -o json", "folio import YEARS years.csv -o json"],
      difference: /^(?:exit: 0 -> 2$|body\.(?:dry_run|series|misfits|rows|left_out)\b)/,
      explanation: "A span of years, or a number with another format's dash, is no longer imported",
    },
    {
      calls: ["folio import DIGITS other-array.json -o json"],
      difference: /^(?:exit: 0 -> 2|body: .* -> absent)$/,
      explanation: "A string far above the list, in another JSON array, stops the reading again",
    },
    {
      calls: [
        "folio import SITES site-header.csv -o json",
        "folio reconcile SITES site-footer.csv --skip-others -o json",
      ],
      difference:
        /^(?:exit: [24] -> 0$|body\.(?:dry_run|misfits|near_misses|rows|left_out|columns|examples|sources|listed|others_left_out|notes|findings)\b)/,
      explanation: "Headers and remarks no longer stop a list whose format begins with `{SITE}`",
    },
    {
      calls: ['POST next {"prefix":"ORDER","document_date":"2026-03-11"}'],
      difference: /^status: 409 -> 200$/,
      explanation: "A released number no longer blocks earlier dates",
    },
    {
      calls: ['POST dates/ORDER {"full_number":"ORDER/1/x","document_date":"2026-03-09","reason":"typo"}'],
      difference: /^status: 409 -> 200$/,
      explanation: "A void number's date can be corrected",
    },
    {
      calls: ['POST sequences/ORDER {"gap_policy":"reuse"}'],
      difference: /^status: 400 -> 200$/,
      explanation: "A chronological sequence can have `gap_policy: reuse`",
    },
  ],
};
