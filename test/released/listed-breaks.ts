import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { ROOT } from "../runner/files.js";
import { BREAKS, type Break } from "./breaks.js";

/** The changelog and the pages on upgrades, in a release and today. */
export interface ReleaseNotes {
  readonly before: string;
  readonly after: string;
}

const PAGES = ["CHANGELOG.md", "docs/upgrades.md", "docs/reference/versions.md"];

export function notesSince(commit: string): ReleaseNotes {
  return {
    // Unlike `git show`, this skips a page that the release doesn't have.
    before: execFileSync("git", ["grep", "-h", "", commit, "--", ...PAGES], { cwd: ROOT, encoding: "utf8" }),
    after: PAGES.map((page) => readFileSync(join(ROOT, page), "utf8")).join("\n"),
  };
}

/** Words that the release already had can't explain a later change. */
export function isNewIn(notes: ReleaseNotes, words: string): boolean {
  return notes.after.includes(words) && !notes.before.includes(words);
}

export function isListedBreak(failure: string, breaks: readonly Break[] = BREAKS): boolean {
  return breaks.some(({ failures }) => failures.includes(failure));
}

export function missingSteps(notes: ReleaseNotes, breaks: readonly Break[] = BREAKS): string[] {
  return breaks.map(({ step }) => step).filter((step) => !isNewIn(notes, step));
}
