import { Batch } from "../../../generated/folio/log/v1/log.js";
import type { Entry } from "../../../raft/core/types.js";
import { journalLink } from "../../../raft/state-machine/journal.js";
import { type OwnOutcomes, ReplicatedState } from "../../../raft/state-machine/replicated-state.js";
import type { StateStore } from "../../../raft/storage/state-store.js";
import { mountMachines } from "../../state-machines.js";
import { type Cut, isPast, type Point } from "./cut.js";
import { CHECKPOINT_BYTES } from "./offline-node.js";
import { checkpoint } from "./stores.js";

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

const NO_SESSION: OwnOutcomes = { session: -1, nonce: "", registered: () => undefined, settled: () => undefined };

/** Applies an archive's entries, checks each digest, and checkpoints the state. @throws DigestMismatch */
export async function applyArchived(
  state: StateStore,
  replicated: ReplicatedState,
  log: AsyncIterable<ArchivedEntries>,
): Promise<void> {
  const save = () => {
    replicated.flush();
    return checkpoint(state);
  };
  for await (const archived of log) {
    const { entries, expected, cut } = archived;
    const intact = pointOf(replicated);
    const wanted = cut === undefined ? entries : entriesUpTo(cut, entries);
    if ((cut !== undefined && wanted.length === 0) || !passesTrial(state, replicated, archived)) continue;
    for (const entry of wanted) {
      replicated.apply(entry, NO_SESSION);
      if (state.overlayBytes >= CHECKPOINT_BYTES) await save();
    }
    if (cut === undefined && !hasBlock(state, expected)) throw new DigestMismatch(expected, intact);
  }
  await save();
}

function pointOf({ applied, time }: ReplicatedState): Point {
  return { index: applied.index, time };
}

function entriesUpTo(cut: Cut, entries: readonly Entry[]): readonly Entry[] {
  const after = entries.findIndex(
    ({ index, body }) => body.kind === "command" && isPast(cut, { index, time: Batch.decode(body.payload).time }),
  );
  const wanted = after === -1 ? entries : entries.slice(0, after);
  return wanted.slice(0, wanted.findLastIndex(({ body }) => body.kind === "command") + 1);
}

function hasBlock(state: StateStore, { index, journalHash }: ArchivedEntries["expected"]): boolean {
  return journalLink(state, index)?.startsWith(journalHash) === true;
}

/**
 * Tries entries that may not fit, without changing the state. A digest covers a whole segment, so the part before a cut
 * can only be checked in this way.
 */
function passesTrial(state: StateStore, replicated: ReplicatedState, archived: ArchivedEntries): boolean {
  const { entries, expected, cut, onMisfit } = archived;
  const leadsToBlock = () => {
    replicated.flush();
    const draft = draftOf(state);
    const trial = new ReplicatedState(draft, Object.values(mountMachines(draft)));
    for (const entry of entries) trial.apply(entry, NO_SESSION);
    return hasBlock(draft, expected);
  };
  // Only another copy's entries can be from an earlier term, and apply asserts that none is.
  const isInOrder = entries.every(({ term }) => term >= replicated.applied.term);
  if (isInOrder && ((onMisfit === undefined && cut === undefined) || leadsToBlock())) return true;
  if (onMisfit === undefined) throw new DigestMismatch(expected, pointOf(replicated));
  onMisfit();
  return false;
}

/** The part of a store that apply uses, with changes that stay in memory. */
function draftOf(state: StateStore): StateStore {
  let changes = new Map<string, Uint8Array | undefined>();
  let saved = new Map(changes);
  const draft: Pick<StateStore, "get" | "put" | "delete" | "savepoint" | "rollBack" | "requireLevels"> = {
    get: (key) => (changes.has(key) ? changes.get(key) : state.get(key)),
    put: (key, value) => changes.set(key, value),
    delete: (key) => changes.set(key, undefined),
    savepoint: () => {
      saved = new Map(changes);
    },
    rollBack: () => {
      changes = new Map(saved);
    },
    requireLevels: () => undefined,
  };
  return draft as StateStore;
}
