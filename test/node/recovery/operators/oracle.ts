import { blockIdAt } from "../../../../src/raft/offline/entries.js";
import type { StateStore } from "../../../../src/raft/storage/state-store.js";
import {
  areRelated,
  type Block,
  contains,
  type Exception,
  type Facts,
  type Fate,
  fateOf,
  lineOf,
  protects,
  type Restored,
} from "./blocks.js";
import { type Folder, replayable, type Stored } from "./location.js";

// The manual's promises, stated over what really happened. It shares no rule with src.

/** Folio broke a promise. */
export class Violation extends Error {
  override readonly name = "Violation";
}

/** What a restore or recovery is given. */
export interface Given {
  /** The archive that it restores. */
  readonly source: Folder | undefined;
  /** BACKUP_TO in its shell. */
  readonly shell: Folder | undefined;
  /** Where the data ends that it replaces. */
  readonly replaced: Block | undefined;
}

/** Why a process may serve although its data has never heard of a draw; undefined if it must wait. */
export type Ignorance = (draw: Block) => Exception | undefined;

export class Oracle {
  /** By the start of the journal's hash, as in the names of objects. */
  readonly blocks = new Map<string, Block>();
  /** How many texts were issued again under each exception. */
  readonly repeats = new Map<Exception, number>();
  /** The draws that count. */
  readonly draws: Block[] = [];
  readonly #issued = new Map<string, Block[]>();

  /** The newest block of this journal that is recorded already. */
  find(state: StateStore, last: number): Block | undefined {
    for (let index = last; index > 0; index--) {
      const block = this.blocks.get(blockIdAt(state, index)?.journalHash ?? "");
      if (block !== undefined) return block;
    }
    return undefined;
  }

  /** Records a journal's new blocks. The facts belong to the last one. */
  record(state: StateStore, last: number, by: Pick<Block, "clusterId" | "counts">, facts: Facts = {}): Block {
    let tip = this.find(state, last);
    for (let index = (tip?.index ?? 0) + 1; index <= last; index++) {
      const block = blockIdAt(state, index);
      if (block === undefined) continue;
      tip = {
        parent: tip,
        index,
        time: block.time,
        clusterId: by.clusterId,
        counts: by.counts,
        ...(index === last && facts),
      };
      this.blocks.set(block.journalHash, tip);
    }
    if (tip?.index !== last) throw new Error(`entry ${last} left no block`);
    return tip;
  }

  /** @throws Violation if a text was issued before, and no exception explains that very repeat */
  issue(block: Block, ignorance: Ignorance): void {
    if (!block.counts || block.draw === undefined) return;
    for (const text of block.draw.texts) {
      const earlier = this.#issued.get(text) ?? [];
      const exceptions = earlier.map((draw) => {
        const exception = explain(draw, block, ignorance);
        if (exception !== undefined) return exception;
        const fate = fateOf(block, draw)?.kind ?? "unknown";
        throw new Violation(`${text} was issued twice, first by entry ${draw.index} of ${draw.clusterId} (${fate})`);
      });
      const newest = exceptions.at(-1);
      if (newest !== undefined) this.repeats.set(newest, (this.repeats.get(newest) ?? 0) + 1);
      this.#issued.set(text, [...earlier, block]);
    }
    this.draws.push(block);
  }

  /** The smallest distance that the manual allows for these draws, if the restored data ends with `base`. */
  distanceFor(draws: readonly Block[], base: Block, given: Given): number {
    const { archived, all } = atHand(base, given);
    const lost = draws.filter((draw) => !all.some((tip) => protects(tip, draw)));
    return Math.max(0, ...lost.map((draw) => lossOf(draw, base, archived).distance));
  }

  /** Decides what a restored cluster owes to each draw. */
  restored(base: Block, given: Given, distance: { readonly slots: number; readonly isAuto: boolean }): Restored {
    const { seen, archived, all } = atHand(base, given);
    const givenUp = [given.source, given.shell].flatMap((folder) => folder?.stored ?? []).map(({ tip }) => tip);
    const decide = (draw: Block): Fate => {
      const earlier = all.map((tip) => fateOf(tip, draw));
      const kept = earlier.find((fate) => fate?.kind === "known") ?? earlier.find((fate) => fate?.kind === "covered");
      if (kept !== undefined) return kept;
      const isSeen = seen.some((tip) => protects(tip, draw));
      // Across a hole, `auto` must be refused, unless an earlier restore has already crossed it with the operator's number.
      const before = fateOf(base, draw);
      const wasCrossed = before?.kind === "exposed" && before.isAccepted;
      if (isSeen && distance.isAuto && !wasCrossed) return { kind: "covered" };
      const loss = lossOf(draw, base, archived);
      const isEnough = loss.distance <= distance.slots;
      if (isEnough && !loss.followsChange) return { kind: "covered" };
      const isAccepted = isSeen || earlier.some((fate) => fate?.kind === "exposed" && fate.isAccepted);
      if (isEnough) return { kind: "exposed", exception: "lost reset or format change", isAccepted };
      const isGivenUp = !isSeen && givenUp.some((tip) => protects(tip, draw));
      return { kind: "exposed", exception: isGivenUp ? "start-afresh" : "safety distance too small", isAccepted };
    };
    return { seen, fates: new Map(this.draws.map((draw) => [draw, decide(draw)])) };
  }
}

function explain(earlier: Block, later: Block, ignorance: Ignorance): Exception | undefined {
  const fate = fateOf(later, earlier);
  if (fate?.kind === "exposed") return fate.isAccepted || ignorance(earlier) ? fate.exception : undefined;
  if (fate === undefined) return ignorance(earlier);
  const isForced = lineOf(later).some(
    (block) =>
      earlier.draw !== undefined &&
      block.change?.series.includes(earlier.draw.series) === true &&
      (block.change.forcedTo ?? Number.POSITIVE_INFINITY) < earlier.draw.last &&
      protects(block, earlier),
  );
  return isForced ? "forced reset" : undefined;
}

/** A restore reads every history of its source that wasn't given up, and the related ones in BACKUP_TO. */
function atHand(base: Block, { source, shell, replaced }: Given) {
  const chosen = source?.stored.filter(({ clusterId }) => clusterId === base.clusterId) ?? [];
  // Objects that a cluster wrote into an empty mount point may have no marker that says whom it continues.
  const inData = lineOf(base).flatMap((block) => [block, ...(block.restored?.seen ?? [])]);
  const isNamed = (id: string) =>
    [...inData, ...(source?.stored ?? [])].some(({ clusterId }) => clusterId === id) ||
    [source, shell].some((folder) => folder?.hasMarkerWith(id));
  const folders: readonly (readonly Stored[])[] = [
    [...chosen, ...(source?.inForce ?? [])],
    shell?.inForce.filter(({ tip, clusterId }) => areRelated(tip, base) && isNamed(clusterId)) ?? [],
  ];
  const archived = [base, ...folders.flatMap(replayable)];
  const all = replaced === undefined ? archived : [...archived, replaced];
  return { seen: folders.flat().map(({ tip }) => tip), archived, all };
}

/** How far a lost draw is from what a restore reads, and whether it followed a change that the restored data lacks. */
function lossOf(lost: Block, base: Block, archived: readonly Block[]) {
  const line = lineOf(lost);
  const { series, last = 0 } = lost.draw ?? {};
  const unread = line.filter((block) => !archived.some((tip) => contains(tip, block)));
  const from = line[unread.length];
  const followsChange = line.some(
    (block) => series !== undefined && block.change?.series.includes(series) === true && !contains(base, block),
  );
  // After a restore that left no trace, or on a branch that was left, skipped numbers count as draws.
  const isPlain =
    from !== undefined && unread.every(({ clusterId }) => clusterId === from.clusterId) && contains(from, base);
  const counts = unread.map(({ draw }) => (draw !== undefined && draw.series === series ? draw.texts.length : 0));
  return { distance: isPlain ? counts.reduce((a, b) => a + b, 0) : last, followsChange };
}

/** Whether anything in the archive is news to this data. Otherwise its node has no reason to wait. */
export function holdsNews(folder: Folder, data: Block | undefined): boolean {
  const known = [data, ...lineOf(data).flatMap(({ restored }) => restored?.seen ?? [])];
  // Giving up a history doesn't settle which of two copies is that cluster.
  const own = folder.stored.filter(({ clusterId }) => clusterId === data?.clusterId);
  const objects = [...own, ...folder.inForce];
  // A restore records only where a history ended. So it can't recognise a folder that ends on a shorter branch, such as
  // the mount point that rolled-back nodes wrote to.
  const endsOnOtherBranch = ({ clusterId, tip }: Stored) =>
    objects.every((other) => other.clusterId !== clusterId || other.tip.index <= tip.index) &&
    known.some((end) => end?.clusterId === clusterId && end.index >= tip.index && contains(data, end)) &&
    !contains(data, tip);
  return objects.some((object) => endsOnOtherBranch(object) || !known.some((end) => contains(end, object.tip)));
}

/**
 * A restore that asked no question must hold production's archived documents. Only an earlier restore can have left
 * them out, or a copy under the same id, which nothing tells from a rollback.
 * @throws Violation
 */
export function requireDocuments(source: Folder, base: Block): void {
  const { inForce } = source;
  for (const block of replayable(inForce)) {
    if (!block.counts || block.draw === undefined || contains(base, block)) continue;
    const wasLeftOut = lineOf(base).some(
      ({ restored }) =>
        restored?.seen.some((tip) => contains(tip, block)) || restored?.fates.get(block)?.kind === "known",
    );
    if (wasLeftOut || isForked(inForce, block)) continue;
    throw new Violation(`the restore asked no question, but lacks ${block.draw.texts[0]} of ${block.clusterId}`);
  }
}

function isForked(stored: readonly Stored[], block: Block): boolean {
  return stored.some(
    ({ clusterId, tip }) => clusterId === block.clusterId && !contains(tip, block) && !contains(block, tip),
  );
}

/**
 * A restore up to the time of an archived entry has that entry, whatever the clocks did before. It ends with no later time.
 * @throws Violation
 */
export function requireTime(source: Folder, base: Block, wanted: Block): void {
  if (base.clusterId !== wanted.clusterId || isForked(source.stored, wanted)) return;
  const until = `a restore until the time of entry ${wanted.index}`;
  if (base.index < wanted.index) throw new Violation(`${until} ends with entry ${base.index}`);
  if (base.time > wanted.time && base.setsClockBack !== true) {
    throw new Violation(`${until} has the later entry ${base.index}`);
  }
}
