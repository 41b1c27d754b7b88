import type { Intended } from "./differences.js";

/**
 * The deliberate changes since a release, by its commit in releases.json. Only the last release's count, so `npm run freeze` needs no edit
 * here. Replace the older ones when you add the first change after it.
 */
export const INTENDED: Readonly<Record<string, readonly Intended[]>> = {};
