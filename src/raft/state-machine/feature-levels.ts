/**
 * A level is a version of apply's rules. Every node responds from its own apply, so nodes of two versions must decide
 * alike. Any change in what apply decides, writes or can read therefore needs a new level, which a cluster reaches by a
 * log entry once every member supports it. README.md has the rules.
 */
export const FIRST_LEVEL = 1;

/**
 * The highest level that this version supports; docs/upgrades.md lists what came with each. A released level never
 * changes, so the first change to apply after a release raises this number.
 */
export const NEWEST_LEVEL = 9;

/** Explains that a node's version is too old. Callers add the full stop. */
export function levelTooOldMessage(who: string, known: number, level: number): string {
  return (
    `${who} runs a version of Folio that knows levels up to ${known}, and the cluster is at level ${level}: ` +
    "start it with the version that the other nodes run"
  );
}
