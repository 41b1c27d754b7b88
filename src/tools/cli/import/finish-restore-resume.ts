// Which sequences `folio finish-restore` resumes, and how.

import { selects } from "../../../sequence/public/names.js";
import type { Api } from "../../api-calls/calls.js";
import { CommandFailure, unless } from "../../api-calls/errors.js";
import { exitCode } from "../../api-calls/exit-code.js";
import { collect, items } from "../../api-calls/pages.js";
import { isSelected } from "../../lists/restoring/exceptions.js";
import { agrees, type Review } from "../../lists/restoring/review.js";

/** The options that name sequences. */
export interface Selection {
  readonly except?: readonly string[] | undefined;
  readonly complete?: readonly string[] | undefined;
}

/** A pause whose sequences resume on their own. */
export interface SequencePauses {
  readonly distance: number;
  /** For each paused sequence, the most numbers that one of its counters would skip. */
  readonly gaps: ReadonlyMap<string, number>;
}

/** How one sequence resumes. */
export interface Resumption {
  readonly prefix: string;
  readonly complete: boolean;
  /** The most numbers that one of its counters skips at its next draw. */
  readonly gap: number;
}

/** @returns undefined after a restore by 0.24.0 or earlier, whose sequences all resume together */
export async function readSequencePauses(client: Api): Promise<SequencePauses | undefined> {
  // During a rolling upgrade, the node may be one of that version.
  const distance = (await unless(["NOT_FOUND"], client.call("listPaused", { limit: 1 })))?.safety_distance ?? undefined;
  if (distance === undefined) return undefined;
  const { entries } = await collect(items(client, "listPaused", {}));
  return { distance, gaps: new Map(entries.map(({ prefix, gap }) => [prefix, gap])) };
}

/** A sequence whose numbers aren't all checked can't be complete, so `--complete '*:*' --except TEST` leaves TEST out. */
export function isComplete({ complete = [], except = [] }: Selection, prefix: string): boolean {
  return isSelected(complete, prefix) && !isSelected(except, prefix);
}

/** A sequence's gap can't be taken back, so a pattern that would have no effect stops the command. */
export function requireMatches(selection: Selection, prefixes: readonly string[]): void {
  for (const pattern of selection.complete ?? []) {
    const matches = prefixes.filter((prefix) => selects(pattern, prefix));
    if (matches.some((prefix) => isComplete(selection, prefix))) continue;
    const problem = matches.length === 0 ? "matches no sequence" : "only matches sequences that --except names too";
    throw new CommandFailure(exitCode.usage, `nothing was changed: --complete ${pattern} ${problem}`);
  }
}

/** The sequences that have numbers, but no rows. Their missing list may have other sequences' lost numbers too. */
export function withoutList(reviews: readonly Review[]): readonly string[] {
  const isMissing = ({ rows, differences }: Review) => rows === 0 && differences.absentSeries.length > 0;
  return reviews.filter(isMissing).map(({ prefix }) => prefix);
}

/**
 * How the paused sequences would resume once the repairs are made, without those that differ from their lists.
 * @param reviews has none for an excepted sequence without rows
 */
export function planResumptions(
  pauses: SequencePauses,
  reviews: readonly Review[],
  selection: Selection,
): Resumption[] {
  if (withoutList(reviews).length > 0) return [];
  const reviewOf = new Map(reviews.map((review) => [review.prefix, review]));
  return [...new Set([...pauses.gaps.keys(), ...reviewOf.keys()])].flatMap((prefix) => {
    const { differences, repairs, hasResumed } = reviewOf.get(prefix) ?? {};
    if (hasResumed || differences?.isEmpty === false) return [];
    const complete = isComplete(selection, prefix);
    const gap = Math.max(pauses.gaps.get(prefix) ?? 0, repairs?.counts.import ? pauses.distance : 0);
    return { prefix, complete, gap: complete ? 0 : gap };
  });
}

/** Returns the planned sequences that still agree after their repairs. */
export function stillAgreeing(planned: readonly Resumption[], reviews: readonly Review[]): readonly Resumption[] {
  const differing = new Set(reviews.filter((review) => !agrees(review)).map(({ prefix }) => prefix));
  return planned.filter(({ prefix }) => !differing.has(prefix));
}

/** @returns undefined if another run has resumed the sequence meanwhile */
export async function resume(
  client: Api,
  { prefix, complete }: Resumption,
  { except = [], clientId }: Selection & { readonly clientId?: string | undefined },
): Promise<Resumption | undefined> {
  const checked = isSelected(except, prefix) ? "not all numbers were checked, because of --except" : "the lists agree";
  const request = { prefix, complete, reason: complete ? `${checked}, and are declared complete` : checked };
  const done = await client.call(
    "resumeSequence",
    { ...request, client_id: clientId },
    { repeatability: "idempotent" },
  );
  return done.gap === undefined ? undefined : { prefix, complete, gap: done.gap };
}
