import { Batch } from "../../generated/folio/log/v1/log.js";
import type { Entry } from "../../raft/core/types.js";
import { journalLink } from "../../raft/state-machine/journal.js";
import { type OwnOutcomes, ReplicatedState } from "../../raft/state-machine/replicated-state.js";
import type { StateStore } from "../../raft/storage/state-store.js";
import { mountMachines } from "../state-machines.js";
import { CHECKPOINT_BYTES } from "./offline-node.js";
import { checkpoint } from "./stores.js";

/** Consecutive entries of an archive. */
export interface ArchivedEntries {
  readonly entries: readonly Entry[];
  /** The block that the journal must have after all of them, and the object that says so. */
  readonly expected: { readonly index: number; readonly journalHash: string; readonly place: string };
  /** The replay ends before the first entry after this time. */
  readonly until?: number | undefined;
  /** If set, entries that don't lead to that block are left out and reported here, instead of failing the replay. */
  readonly onMisfit?: (() => void) | undefined;
}

/** A replay computed other results than the cluster that wrote the archive. */
export class DigestMismatch extends Error {
  override readonly name = "DigestMismatch";
  /** @param intactUntil the time of the last entry whose digest matched, in ms since the epoch */
  constructor(
    { index, place }: Pick<ArchivedEntries["expected"], "index" | "place">,
    readonly intactUntil: number,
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
    const { entries, expected, until } = archived;
    const intactUntil = replicated.time;
    const wanted = until === undefined ? entries : entriesUntil(entries, until);
    if ((until !== undefined && wanted.length === 0) || !passesTrial(state, replicated, archived)) continue;
    for (const entry of wanted) {
      replicated.apply(entry, NO_SESSION);
      if (state.overlayBytes >= CHECKPOINT_BYTES) await save();
    }
    if (until === undefined && !hasBlock(state, expected)) throw new DigestMismatch(expected, intactUntil);
  }
  await save();
}

function entriesUntil(entries: readonly Entry[], until: number): readonly Entry[] {
  const after = entries.findIndex(({ body }) => body.kind === "command" && Batch.decode(body.payload).time > until);
  const wanted = after === -1 ? entries : entries.slice(0, after);
  return wanted.slice(0, wanted.findLastIndex(({ body }) => body.kind === "command") + 1);
}

function hasBlock(state: StateStore, { index, journalHash }: ArchivedEntries["expected"]): boolean {
  return journalLink(state, index)?.startsWith(journalHash) === true;
}

/**
 * Tries entries that may not fit, without changing the state. A digest covers a whole segment, so the part before `until`
 * can only be checked in this way.
 */
function passesTrial(state: StateStore, replicated: ReplicatedState, archived: ArchivedEntries): boolean {
  const { entries, expected, until, onMisfit } = archived;
  const leadsToBlock = () => {
    replicated.flush();
    const draft = draftOf(state);
    const trial = new ReplicatedState(draft, Object.values(mountMachines(draft)));
    for (const entry of entries) trial.apply(entry, NO_SESSION);
    return hasBlock(draft, expected);
  };
  // Only another copy's entries can be from an earlier term, and apply asserts that none is.
  const isInOrder = entries.every(({ term }) => term >= replicated.applied.term);
  if (isInOrder && ((onMisfit === undefined && until === undefined) || leadsToBlock())) return true;
  if (onMisfit === undefined) throw new DigestMismatch(expected, replicated.time);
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
