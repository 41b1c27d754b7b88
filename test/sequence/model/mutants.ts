import type { Mutant } from "../../simulation/mutants/mutant.js";

function mutant(bug: string, name: string, file: string, find: string, replace: string): Mutant {
  return { bug, name, patches: [{ file: `src/sequence/${file}.js`, find, replace }] };
}

/** Faults that the numbering rules once had, and others that they could have. The model must find each. */
export const RULE_MUTANTS: readonly Mutant[] = [
  mutant(
    "redated-key",
    "a key looks for its document's numbers in the period of the retry's date",
    "draws/idempotent-call",
    "KEYS_FOLLOW_DOCUMENTS_LEVEL = 7",
    "KEYS_FOLLOW_DOCUMENTS_LEVEL = 99",
  ),
  mutant(
    "joined-fills",
    "imported numbers hide a drawn one between them",
    "slots/slots",
    "OFF_STEP_LEVEL = 7",
    "OFF_STEP_LEVEL = 99",
  ),
  mutant(
    "two-systems",
    "after a reset, a list may have numbers that Folio drew",
    "draws/import-rules",
    "if (level >= STRICT_IMPORT_LEVEL && series.wasRestored)",
    "if (series.wasRestored || wasMoved(series, old.sequence.definition.start))",
  ),
  mutant(
    "void-import",
    "a void number is imported for any document",
    "draws/import-rules",
    'mark?.state === "void" ? matchVoidNumber(state, old, series, mark.change, level)',
    'mark?.state === "void" ? "unknown"',
  ),
  mutant(
    "unlisted-hole",
    "an import below the first number leaves a hole",
    "commands/import",
    "holeAfter(state, old, context.level)",
    "undefined",
  ),
  mutant(
    "changed-start",
    "resets list the wrong gaps after `start` has changed, or the sequence was created again",
    "state/series",
    "CHANGED_START_LEVEL = 8",
    "CHANGED_START_LEVEL = 99",
  ),
  mutant(
    "deleted-replay",
    "a deleted sequence replays void numbers",
    "draws/earlier-draw",
    "DELETED_SERIES_LEVEL = 7",
    "DELETED_SERIES_LEVEL = 99",
  ),
  mutant(
    "void-confirmed",
    "a reservation is confirmed again after its number was voided",
    "settlement/reservation",
    "VOID_STAYS_VOID_LEVEL = 7",
    "VOID_STAYS_VOID_LEVEL = 99",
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
    "draws/earlier-draw",
    "return isSamePlace(mark.life, FIRST_DRAW) || isSamePlace(mark.life, memo.place)",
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
    "draws/lanes",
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
    "slots/reuse-limits",
    "CLOSED_NUMBERS_LEVEL = 6",
    "CLOSED_NUMBERS_LEVEL = 99",
  ),
];
