/**
 * What apply decides by. Nodes answer from their own apply, so nodes of two versions must decide alike: whatever changes
 * what apply decides, writes or can read holds from a new level on, and a cluster raises its level by a log entry,
 * once every member has said that it knows it. README.md has the rules.
 */
export const FIRST_LEVEL = 1;

/**
 * The newest level that this version knows; docs/upgrades.md lists what came with each. Raised by the first change after one that
 * others may run already: what a level means never changes once it is out.
 */
export const NEWEST_LEVEL = 7;
