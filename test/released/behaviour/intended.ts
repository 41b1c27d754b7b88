import type { Intended } from "./differences.js";

/**
 * The deliberate changes since a release, by its commit in releases.json. Only the last release's count, so `npm run freeze` needs no edit
 * here. Replace the older ones when you add the first change after it.
 */
export const INTENDED: Readonly<Record<string, readonly Intended[]>> = {
  "682ae825": [
    {
      differences: [
        /^folio reconcile RE ambiguous-wrong-date.csv -o json: exit: 0 -> 4$/,
        /^folio reconcile RE ambiguous-wrong-date.csv -o json: body.findings.length: 0 -> 1$/,
      ],
      explanation: "compare ambiguous dates",
    },
    {
      differences: [
        /^folio reconcile RE ambiguous-wrong-date.csv -o json: body.notes.length: 0 -> 1$/,
        /^folio reconcile RE unreadable-dates.csv -o json: body.notes.length: 0 -> 1$/,
      ],
      explanation: "lists ambiguous or unreadable dates",
    },
  ],
};
