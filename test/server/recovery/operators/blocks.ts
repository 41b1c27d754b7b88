// The oracle's record of what really happened. Every journal block that any cluster wrote is a node in one tree, in
// which each disk copy, rollback or restore starts a branch. A cluster's data is identified by its newest block, its
// "tip".

/** The exceptions under "When a number can repeat" in docs/guarantees.md that these histories can meet. */
export const EXCEPTIONS = [
  "forced reset",
  "start-afresh",
  "safety distance too small",
  "lost reset or format change",
  "lost format redone after the pause",
  "counter that no data or list has",
  "old data without BACKUP_TO",
  "old data, and the archive can't be read",
  "old data, and the archive lacks the draws",
  "two clusters at once, hidden by a copy",
] as const;
export type Exception = (typeof EXCEPTIONS)[number];

export interface Series {
  readonly prefix: string;
  readonly site: string;
}

export interface Draw {
  readonly series: Series;
  readonly texts: readonly string[];
  readonly first: number;
  readonly last: number;
}

/** A reset of one series, or a new format for all series of a sequence. */
export interface Change {
  readonly series: readonly Series[];
  /** The new value of a forced reset. */
  readonly forcedTo?: number;
  /** A reset that went back without force, because the format was new, while the sequence wasn't paused. */
  readonly restartsUnpaused?: true;
}

/** Whether a restored cluster may repeat the numbers of an earlier draw. Only an "exposed" draw may be repeated. */
export type Fate =
  /** The cluster's data contains the draw or its import, or a restore saw it in an archive or in replaced data. */
  | { readonly kind: "known" }
  /** The draw was lost, but a safety distance skips past its numbers. */
  | { readonly kind: "covered" }
  /**
   * The draw was lost, and `exception` allows a repeat. `isAccepted` means that the restore knew that the archive went
   * further, and the operator went ahead. The node then need not refuse to serve when it sees that archive.
   */
  | { readonly kind: "exposed"; readonly exception: Exception; readonly isAccepted: boolean };

export interface Restored {
  readonly fates: ReadonlyMap<Block, Fate>;
  /** The last block of each archived object that the restore had to take into account. */
  readonly seen: readonly Block[];
}

export interface Facts {
  readonly draw?: Draw;
  readonly change?: Change;
  /** The lost draw that was imported during the pause. */
  readonly imported?: Block;
  readonly restored?: Restored;
  readonly setsClockBack?: true;
}

export interface Block extends Facts {
  readonly parent: Block | undefined;
  readonly clusterId: string;
  readonly index: number;
  /** The entry's timestamp, as the audit trail shows it. */
  readonly time: number;
  /** Whether production wrote the block. Numbers that a drill or a copy issues don't count as issued. */
  readonly counts: boolean;
}

/** The block and all before it, newest first. */
export function lineOf(block: Block | undefined): Block[] {
  const line: Block[] = [];
  for (let at = block; at !== undefined; at = at.parent) line.push(at);
  return line;
}

export function contains(tip: Block | undefined, block: Block): boolean {
  let at = tip;
  while (at !== undefined && at.index > block.index) at = at.parent;
  return at === block;
}

export function areRelated(a: Block, b: Block): boolean {
  return lineOf(a).at(-1) === lineOf(b).at(-1);
}

/** The fate of a draw in the data that ends with `tip`; undefined if neither that data nor its restores knew of it. */
export function fateOf(tip: Block | undefined, draw: Block): Fate | undefined {
  let isListed = false;
  for (let at = tip; at !== undefined; at = at.parent) {
    if (at === draw || at.imported === draw) return { kind: "known" };
    isListed ||= at.imported !== undefined && at.imported.draw?.series === draw.draw?.series;
    const fate = at.restored?.fates.get(draw);
    // One imported row makes the safety distance apply to its counter.
    if (isListed && fate?.kind === "exposed" && fate.exception === "counter that no data or list has")
      return { kind: "covered" };
    if (fate !== undefined) return fate;
  }
  return undefined;
}

/** Whether the data that ends with this block must never repeat the draw. */
export function protects(tip: Block | undefined, draw: Block): boolean {
  const kind = fateOf(tip, draw)?.kind;
  return kind === "known" || kind === "covered";
}

/**
 * Whether a restored node has no way to notice that the old nodes kept running and archived this draw. A node notices
 * that when the old cluster's archive grows beyond where the restore saw it end. But if a disk copy with the same
 * cluster id had already archived a longer branch, the end doesn't move.
 * @param archived the last block of the archived objects that contain the draw
 */
export function isHidden(draw: Block, archived: Block, data: Block | undefined): boolean {
  const isLonger = (end: Block) =>
    end.clusterId === archived.clusterId && end.index >= archived.index && !contains(end, draw);
  return !protects(data, draw) && lineOf(data).some(({ restored }) => restored?.seen.some(isLonger));
}
