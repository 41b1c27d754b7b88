import type { Intended } from "./differences.js";

/**
 * The deliberate changes since a release, by its commit in releases.json. Only the last release's count, so `npm run freeze` needs no edit
 * here. Replace the older ones when you add the first change after it.
 */
export const INTENDED: Readonly<Record<string, readonly Intended[]>> = {
  "50aa01eb": [
    {
      differences: [/^folio import 0hooli:SALE .*: (exit: 0 -> 3$|body: .* -> absent$)/],
      explanation: "differs from another only in leading zeros or punctuation at its ends",
    },
    {
      differences: [/^folio import SALE .*: (exit: 0 -> 2$|body: .* -> absent$)/],
      explanation: "reject a list for a definition that has `tenant_required` and no numbers",
    },
    {
      differences: [/^(folio close INV |GET periods\/INV\/report\?period=)2025-12.*: body\.first_record: 2 -> 3$/],
      explanation: "a report's `first_record` can be one later",
    },
  ],
};
