import { journalLink, type StateStore } from "../../../raft/machine.js";
import { commandsOf, type Entry, type Replay } from "../../../raft/offline.js";
import { type Cut, isPast, type Point } from "./cut.js";

/** Consecutive entries of an archive. */
export interface ArchivedEntries {
  readonly entries: readonly Entry[];
  /**
   * The journal hash that applying all of them must produce, and the archive object (`place`) whose name records it.
   */
  readonly expected: { readonly index: number; readonly journalHash: string; readonly place: string };
  /** Set if the replay ends within these entries. */
  readonly cut?: Cut | undefined;
  /**
   * If set, it is called when the entries don't produce that hash. They are then skipped instead of failing the replay.
   */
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

/** The entries before the point where the restore ends (`cut`), without trailing ones that have no commands. */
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
 * Whether the entries may be applied. If they could be from another copy of the cluster, it first applies them to a
 * draft of the state, and checks the hash. It also does that if the restore ends within the segment, because the hash
 * is only known for the segment's end.
 */
function passesTrial(replay: Replay, archived: ArchivedEntries): boolean {
  const { entries, expected, cut, onMisfit } = archived;
  const leadsToBlock = () => hasBlock(replay.draft(entries), expected);
  // Entries from an earlier term must come from another copy of the cluster. Catch that here, before apply asserts on
  // it.
  const isInOrder = entries.every(({ term }) => term >= replay.replicated.applied.term);
  if (isInOrder && ((onMisfit === undefined && cut === undefined) || leadsToBlock())) return true;
  if (onMisfit === undefined) throw new DigestMismatch(expected, pointOf(replay));
  onMisfit();
  return false;
}
