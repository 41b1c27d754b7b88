import { journalLink, type StateStore } from "../../../raft/machine.js";
import { commandsOf, type Entry, type Replay } from "../../../raft/offline.js";
import { type Cut, isPast, type Point } from "./cut.js";

/** Consecutive entries of an archive. */
export interface ArchivedEntries {
  readonly entries: readonly Entry[];
  /** The block that the journal must have after all of them, and the object that says so. */
  readonly expected: { readonly index: number; readonly journalHash: string; readonly place: string };
  /** Set if the replay ends within these entries. */
  readonly cut?: Cut | undefined;
  /** If set, entries that don't lead to that block are left out and reported here, instead of failing the replay. */
  readonly onMisfit?: (() => void) | undefined;
}

/** A replay computed other results than the cluster that wrote the archive. */
export class DigestMismatch extends Error {
  override readonly name = "DigestMismatch";
  /** @param intact the last entry whose digest matched */
  constructor(
    { index, place }: Pick<ArchivedEntries["expected"], "index" | "place">,
    readonly intact: Point,
  ) {
    super(`the digest at entry ${index} differs from the one recorded in ${place}`);
  }
}

/** Applies an archive's entries, checks each digest, and flushes the state. @throws DigestMismatch */
export async function applyArchived(
  state: StateStore,
  replay: Replay,
  log: AsyncIterable<ArchivedEntries>,
): Promise<void> {
  for await (const archived of log) {
    const { entries, expected, cut } = archived;
    const intact = pointOf(replay);
    const wanted = cut === undefined ? entries : entriesUpTo(cut, entries);
    if ((cut !== undefined && wanted.length === 0) || !passesTrial(replay, archived)) continue;
    await replay.apply(wanted);
    if (cut === undefined && !hasBlock(state, expected)) throw new DigestMismatch(expected, intact);
  }
  await replay.flush();
}

function pointOf({ replicated: { applied, time } }: Replay): Point {
  return { index: applied.index, time };
}

function entriesUpTo(cut: Cut, entries: readonly Entry[]): readonly Entry[] {
  const after = entries.findIndex((entry) => {
    const batch = commandsOf(entry);
    return batch !== undefined && isPast(cut, { index: entry.index, time: batch.time });
  });
  const wanted = after === -1 ? entries : entries.slice(0, after);
  return wanted.slice(0, wanted.findLastIndex(({ body }) => body.kind === "command") + 1);
}

function hasBlock(state: Pick<StateStore, "get">, { index, journalHash }: ArchivedEntries["expected"]): boolean {
  return journalLink(state, index)?.startsWith(journalHash) === true;
}

/**
 * Tries entries that may not fit, without changing the state. A digest covers a whole segment, so the part before a cut
 * can only be checked in this way.
 */
function passesTrial(replay: Replay, archived: ArchivedEntries): boolean {
  const { entries, expected, cut, onMisfit } = archived;
  const leadsToBlock = () => hasBlock(replay.draft(entries), expected);
  // Only another copy's entries can be from an earlier term, and apply asserts that none is.
  const isInOrder = entries.every(({ term }) => term >= replay.replicated.applied.term);
  if (isInOrder && ((onMisfit === undefined && cut === undefined) || leadsToBlock())) return true;
  if (onMisfit === undefined) throw new DigestMismatch(expected, pointOf(replay));
  onMisfit();
  return false;
}
