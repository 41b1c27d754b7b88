import type { Intended } from "./differences.js";

/**
 * The deliberate changes in behaviour since a release, keyed by its commit in releases.json. The test only reads the
 * last release's list, so a new release starts with an empty one. Delete the older lists when you add to a new one.
 */
export const INTENDED: Readonly<Record<string, readonly Intended[]>> = {
  "918096df": [
    {
      calls: ["GET cluster", "folio members -o json", "folio members --voters 1 -o json"],
      difference: /^body\.pause_after_restore: true -> (?:absent|undefined)$/,
      explanation: "Don't read `pause_after_restore`",
    },
  ],
};
