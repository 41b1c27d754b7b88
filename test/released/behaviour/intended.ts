import type { Intended } from "./differences.js";

/**
 * The deliberate changes since a release, by its commit in releases.json. Only the last release's count, so `npm run freeze` needs no edit
 * here. Replace the older ones when you add the first change after it.
 */
export const INTENDED: Readonly<Record<string, readonly Intended[]>> = {
  "682ae825": [
    {
      // Two imports come before a tenant's first draw. The rest are reads of the two imported sequences.
      differences: [
        /^(POST|GET) \S+[/=](acme11:W|globex28:E)\b.*: status: 404 -> 200$/,
        /^GET \/api\/v1\/numbers\?prefix=(acme11:W|globex28:E)&document_ref=x: body.errors: .* -> absent$/,
        /^GET \/api\/v1\/sequences\?with_status=true&limit=1000: body.sequences.length: 64 -> 66$/,
        /^GET \/api\/v1\/validate\?limit=1000: body.series.length: 80 -> 82$/,
      ],
      explanation: "they return 404 before the tenant's first draw",
    },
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
