import type { Intended } from "./differences.js";

/**
 * The deliberate changes in behaviour since a release, keyed by its commit in releases.json. The test only reads the
 * last release's list, so a new release starts with an empty one. Delete the older lists when you add to a new one.
 */
export const INTENDED: Readonly<Record<string, readonly Intended[]>> = {
  f2b3fb2b: [
    {
      calls: ["folio reconcile ID shifted-ids.csv -o json"],
      difference: /^body\.notes\.length: 0 -> 1$/,
      explanation:
        "`folio reconcile` adds a note that names the column if all its document ids are in other numbers' rows.",
    },
  ],
};
