import type { Mutant } from "../../simulation/mutants/mutant.js";

function mutant(bug: string, name: string, file: string, find: string, replace: string): Mutant {
  return { bug, name, patches: [{ file: `src/sequence/${file}.js`, find, replace }] };
}

/** Faults that the numbering rules once had, and others that they could have. The model must find each. */
export const RULE_MUTANTS: readonly Mutant[] = [
  mutant(
    "redated-key",
    "a key looks for its document's numbers in the period of the retry's date",
    "retries/keys",
    'if (documentRef === "")',
    "if (true)",
  ),
  mutant(
    "joined-fills",
    "imported numbers hide a drawn one between them",
    "levels",
    "offStepChecks: 7",
    "offStepChecks: 99",
  ),
  mutant(
    "two-systems",
    "after a reset, a list may have numbers that Folio drew",
    "draws/import-rules",
    "if (rules.strictImports && series.wasRestored)",
    "if (series.wasRestored || wasMoved(series, old.sequence.definition.start))",
  ),
  mutant(
    "void-import",
    "a void number is imported for any document",
    "draws/import-rules",
    'mark?.state === "void" ? matchVoidNumber(state, old, series, mark.change, rules)',
    'mark?.state === "void" ? "unknown"',
  ),
  mutant(
    "unlisted-hole",
    "an import below the first number leaves a hole",
    "commands/import",
    "holeAfter(state, old, context.rules)",
    "undefined",
  ),
  mutant(
    "changed-start",
    "resets list the wrong gaps after `start` has changed, or the sequence was created again",
    "levels",
    "gapsIgnoreStart: 8",
    "gapsIgnoreStart: 99",
  ),
  mutant(
    "deleted-replay",
    "a deleted sequence replays void numbers",
    "levels",
    "checksDeletedSeries: 7",
    "checksDeletedSeries: 99",
  ),
  mutant(
    "void-confirmed",
    "a reservation is confirmed again after its number was voided",
    "levels",
    "voidStaysVoid: 7",
    "voidStaysVoid: 99",
  ),
  mutant(
    "void-pooled",
    "a released number stays in the pool when it is voided",
    "settlement/transitions",
    'mark?.state === "reserved" || mark?.state === "released"',
    'mark?.state === "reserved"',
  ),
  mutant(
    "shared-reuse",
    "a document keeps a number that was released and drawn again",
    "retries/earlier-draw",
    "return isSamePosition(mark.life, FIRST_DRAW) || isSamePosition(mark.life, record.place)",
    "return true",
  ),
  mutant(
    "no-floor",
    "a new reset rule starts below the old numbers",
    "definition-checks/uniqueness",
    "isFloorNeeded = true",
    "isFloorNeeded = false",
  ),
  mutant(
    "unguarded-fill",
    "a reset goes back over imported numbers",
    "slots/fills",
    "series.guard = Math.max(series.guard, last)",
    "",
  ),
  mutant(
    "stale-lane",
    "a lane's earlier turn draws again",
    "retries/lanes",
    "key.turn > row.newest.turn",
    "key.turn !== row.newest.turn",
  ),
  mutant(
    "lost-on-restart",
    "a restart forgets which numbers were voided",
    "machine/codec/rows",
    "endedIndex: stored.endedIndex",
    "endedIndex: 0",
  ),
  mutant(
    "closed-reuse",
    "released numbers of a closed period are drawn again",
    "levels",
    "closedNumbersStayGaps: 6",
    "closedNumbersStayGaps: 99",
  ),
  mutant(
    "open-last-day",
    "a close leaves the period's last day open",
    "definition/closed-periods",
    "last: periodEndDays(first, rule) }",
    "last: Math.max(daysFromCivil(first), periodEndDays(first, rule) - 1) }",
  ),
  mutant("wrong-code", "a refusal has the wrong code", "draws/allocate", '"EXHAUSTED", "count"', '"CONFLICT", "count"'),
  mutant(
    "profile-refuses",
    "a sequence with a profile refuses every draw",
    "definition-checks/profiles",
    'definition.profile === "granted" && first < definition.start',
    "true",
  ),
  mutant(
    "unconfirmed-throws",
    "the list of unconfirmed numbers throws",
    "machine/queries/queries",
    "new UnconfirmedScan(",
    "new undefined(",
  ),
  mutant(
    "preview-throws",
    "a preview throws",
    "machine/queries/queries",
    "period: standing.period",
    "period: null.period",
  ),
  mutant(
    "wrong-next",
    "a status shows a wrong next number",
    "machine/queries/queries",
    "releasedNumbers(this.#tables, standing, 1, steadyTime)[0] ?? next",
    "next",
  ),
  mutant(
    "void-in-use",
    "reports count void numbers as in use",
    "report/figures",
    "counts[range.state] +=",
    'counts[range.state === "void" ? "in_use" : range.state] +=',
  ),
  {
    bug: "void-by-counter",
    name: "voiding a number from before a forced reset voids the new one with its counter",
    patches: [
      { file: "src/api/numbers/resolve-number.js", find: "if (!found.isCurrent)", replace: "if (false)" },
      { file: "src/sequence/settlement/number.js", find: '?? "forgotten"', replace: "?? newest" },
    ],
  },
  {
    bug: "import-by-counter",
    name: "an import takes a number for another with the same counter",
    patches: [{ file: "src/api/import/import.js", find: "if (found === undefined)", replace: "if (true)" }],
  },
  mutant(
    "current-formats",
    "a definition is only checked against the current formats of other sequences",
    "machine/queries/overlaps",
    "await this.#issuedElsewhere(definition, known, numbers.prefixes())",
    "undefined",
  ),
  {
    bug: "known-series",
    name: "a restore only skips in the series that it knows",
    patches: [
      {
        file: "src/node/recovery/safety-distance.js",
        find: "predecessors, distance, extras, reason",
        replace: "predecessors, distance: 0, extras, reason",
      },
    ],
  },
];
