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

// The test oracle. It checks the manual's guarantees against the record of what really happened (blocks.ts), and
// deliberately reuses none of the product's rules.

/** Folio broke a promise. */
export class Violation extends Error {
  override readonly name = "Violation";
}

/** The data that a restore or recovery can read, besides the backup itself. */
export interface Given {
  /** The archive that it restores. */
  readonly source: Folder | undefined;
  /** The archive that BACKUP_TO names in the operator's shell. */
  readonly shell: Folder | undefined;
  /** The newest block of the data that --replace overwrites. */
  readonly replaced: Block | undefined;
}

/** The exception that lets a node serve although its data lacks this draw; undefined if it should have refused. */
export type Ignorance = (draw: Block) => Exception | undefined;

export class Oracle {
  /** All blocks, by the prefix of their journal hash that appears in the names of archived objects. */
  readonly blocks = new Map<string, Block>();
  /** How many texts were issued again under each exception. */
  readonly repeats = new Map<Exception, number>();
  /** Production's draws. Those of drills and copies are left out. */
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

  /** Records the numbers of a draw. @throws Violation if one was issued before, and no exception allows that repeat */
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

  /** Decides for each earlier draw whether the restored cluster may repeat it (see `Fate`). */
  restored(base: Block, given: Given, distance: { readonly slots: number; readonly isAuto: boolean }): Restored {
    const { seen, archived, all } = atHand(base, given);
    const givenUp = [given.source, given.shell].flatMap((folder) => folder?.stored ?? []).map(({ tip }) => tip);
    const safe = this.draws.filter((draw) => all.some((tip) => protects(tip, draw)));
    const hasCounter = ({ draw }: Block) => safe.some((other) => other.draw?.series === draw?.series);
    const decide = (draw: Block): Fate => {
      const earlier = all.map((tip) => fateOf(tip, draw));
      const kept = earlier.find((fate) => fate?.kind === "known") ?? earlier.find((fate) => fate?.kind === "covered");
      if (kept !== undefined) return kept;
      const isSeen = seen.some((tip) => protects(tip, draw));
      // The archive has this draw, but it can't be replayed, because a segment is missing. Folio must then reject
      // `--safety-distance auto`, so if it didn't, hold it to covering the draw. The exception is a loss that an
      // earlier restore already accepted with an explicit distance.
      const before = fateOf(base, draw);
      const wasCrossed = before?.kind === "exposed" && before.isAccepted;
      if (isSeen && distance.isAuto && !wasCrossed) return { kind: "covered" };
      const loss = lossOf(draw, base, archived);
      const isEnough = loss.distance <= distance.slots;
      if (isEnough && !loss.followsChange && hasCounter(draw)) return { kind: "covered" };
      const isAccepted = isSeen || earlier.some((fate) => fate?.kind === "exposed" && fate.isAccepted);
      const exception = loss.followsChange ? "lost reset or format change" : "counter that no data or list has";
      if (isEnough) return { kind: "exposed", exception, isAccepted };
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
  if (isForced) return "forced reset";
  return isRedoneLate(earlier, later) ? "lost format redone after the pause" : undefined;
}

/** Whether the draw followed a change that a restore lost, and its counter was restarted outside a pause since. */
function isRedoneLate(earlier: Block, later: Block): boolean {
  const changesSeries = ({ change }: Block) => change?.series.some((one) => one === earlier.draw?.series) === true;
  const line = lineOf(later);
  return (
    !line.some((block) => block === earlier || block.imported === earlier) &&
    lineOf(earlier).some((block) => changesSeries(block) && !contains(later, block)) &&
    line.some((block) => changesSeries(block) && block.change?.restartsUnpaused === true)
  );
}

/**
 * The data that a restore is expected to read: every history in its source that wasn't abandoned, and the related ones
 * in BACKUP_TO.
 * @returns `seen`, the ends of those objects; `archived`, the blocks that can be replayed from them; and `all`, which
 * adds the replaced data
 */
function atHand(base: Block, { source, shell, replaced }: Given) {
  const chosen = source?.stored.filter(({ clusterId }) => clusterId === base.clusterId) ?? [];
  // Folio can only tell that a history is related if something names its cluster. Objects that were written while the
  // share was unmounted may lack the marker file that does.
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

/**
 * The safety distance that is needed to skip a lost draw, and whether the draw followed a reset or format change that
 * the restored data lacks.
 */
function lossOf(lost: Block, base: Block, archived: readonly Block[]) {
  const line = lineOf(lost);
  const { series, last = 0 } = lost.draw ?? {};
  const unread = line.filter((block) => !archived.some((tip) => contains(tip, block)));
  const from = line[unread.length];
  const followsChange = line.some(
    (block) => series !== undefined && block.change?.series.includes(series) === true && !contains(base, block),
  );
  // Normally, count the numbers drawn since the last block that the restore reads. If the draw is on another branch or
  // follows an unarchived restore, its counter may have skipped too, so the distance must cover the whole counter.
  const isPlain =
    from !== undefined && unread.every(({ clusterId }) => clusterId === from.clusterId) && contains(from, base);
  const counts = unread.map(({ draw, imported }) => {
    // An import makes the counter jump, at most from 0.
    if (imported?.draw !== undefined && imported.draw.series === series) return imported.draw.last;
    return draw !== undefined && draw.series === series ? draw.texts.length : 0;
  });
  return { distance: isPlain ? counts.reduce((a, b) => a + b, 0) : last, followsChange };
}

/**
 * Whether the archive has anything that this data doesn't know of. If not, its node has no reason to refuse to serve.
 */
export function holdsNews(folder: Folder, data: Block | undefined): boolean {
  const known = [data, ...lineOf(data).flatMap(({ restored }) => restored?.seen ?? [])];
  // Objects with the node's own cluster id count even if that history was abandoned: they may come from a disk copy.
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
 * Checks that a restore without --cluster or --until contains all of production's archived draws. A draw may only be
 * missing if an earlier restore left it out, or if a disk copy archived under the same cluster id, which Folio can't
 * tell from a rollback.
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
 * Checks a restore whose --until is the timestamp of the entry `wanted`. Whatever the clocks did before, it must
 * include that entry, and must not end at an entry with a later timestamp.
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
