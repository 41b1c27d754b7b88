import type { Intended } from "./differences.js";

/**
 * The deliberate changes in behaviour since a release, keyed by its commit in releases.json. The test only reads the
 * last release's list, so a new release starts with an empty one. Delete the older lists when you add to a new one.
 */
export const INTENDED: Readonly<Record<string, readonly Intended[]>> = {
  "6d796750": [
    {
      calls: ['POST /api/v1/reset/W {"new_value":0,"reason":"because","force":false,"period":"2020"}'],
      difference: /^body\.old_value: -9 -> 111$/,
      explanation: "The status and a reset's `old_value` show the counter that draws continue from.",
    },
  ],
};
