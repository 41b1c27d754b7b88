import type { Intended } from "./differences.js";

/**
 * The deliberate changes since a release, by its commit in releases.json. Only the last release's count, so `npm run freeze` needs no edit
 * here. Replace the older ones when you add the first change after it.
 */
export const INTENDED: Readonly<Record<string, readonly Intended[]>> = {
  "825b8bbd": [
    {
      differences: [/(?:status\/|\/GetStatus\b).*: body\.remaining: /],
      explanation: "it is no longer null where a profile limits a number's length",
    },
    {
      differences: [/(?:status\/|\/GetStatus\b|with_status=true).*\.next_full_number: ".+" -> (?:null|"")$/],
      explanation: "If a draw for today would be refused, a status has no `next_full_number`",
    },
    {
      differences: [/^GET .*preview\/.*: body\.(?:count|full_numbers\.length): /],
      explanation: "A preview ends before the first number that a draw would refuse",
    },
    {
      differences: [/^GET .*audit\?document_ref=0B9C6F1E/],
      explanation: "ignore the letter case of a UUID",
    },
    {
      differences: [
        /^GET gaps\/OLD: body\.gaps\[0\]\.reason: "unfinished import/,
        /\.reason: "unfinished import.* -> "skipped for an import up to/,
      ],
      explanation: "names this record instead of the draw",
    },
  ],
};
