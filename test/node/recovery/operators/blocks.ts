// What really happened, as a tree of journal blocks: copies, rollbacks and restores branch off.

/** The exceptions under "When a number can repeat" in docs/guarantees.md that these histories can meet. */
export const EXCEPTIONS = [
  "forced reset",
  "start-afresh",
  "safety distance too small",
  "lost reset or format change",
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
}

/** What a cluster owes to a draw. */
export type Fate =
  /** Its data has the draw, or a restore read it. */
  | { readonly kind: "known" }
  /** A safety distance was large enough. */
  | { readonly kind: "covered" }
  /** @param isAccepted the restore knew that the archive had it, so the node has no reason to wait */
  | { readonly kind: "exposed"; readonly exception: Exception; readonly isAccepted: boolean };

export interface Restored {
  readonly fates: ReadonlyMap<Block, Fate>;
  /** Where the objects ended that the restore had to take into account. */
  readonly seen: readonly Block[];
}

export interface Facts {
  readonly draw?: Draw;
  readonly change?: Change;
  readonly restored?: Restored;
  readonly setsClockBack?: true;
}

export interface Block extends Facts {
  readonly parent: Block | undefined;
  readonly clusterId: string;
  readonly index: number;
  /** As in the audit trail. */
  readonly time: number;
  /** Production wrote it, rather than a drill or a copy. */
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

/** What the data that ends with this block owes to a draw; undefined if it has never heard of it. */
export function fateOf(tip: Block | undefined, draw: Block): Fate | undefined {
  for (let at = tip; at !== undefined; at = at.parent) {
    if (at === draw) return { kind: "known" };
    const fate = at.restored?.fates.get(draw);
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
 * Whether the old nodes archived a draw after a restore, on a branch that is no longer than that of a copy under the
 * same id. The history then still ends where the restore saw it, so nothing shows that they kept running.
 * @param archived the end of the archived objects that have the draw
 */
export function isHidden(draw: Block, archived: Block, data: Block | undefined): boolean {
  const isLonger = (end: Block) =>
    end.clusterId === archived.clusterId && end.index >= archived.index && !contains(end, draw);
  return !protects(data, draw) && lineOf(data).some(({ restored }) => restored?.seen.some(isLonger));
}
