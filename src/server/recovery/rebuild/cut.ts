import { commandsOf, type Entry, type LogIndex } from "../../../raft/offline.js";
import { decodeCommand, SEQUENCE_MACHINE_ID } from "../../../sequence/public/host.js";
import {
  ArchiveDamaged,
  type ArchivedCluster,
  type ArchiveTarget,
  READS_AT_ONCE,
  readSegment,
  type Step,
  walk,
} from "../archive/layout.js";
import { locateSetBacks } from "./set-backs.js";

// Finds the entry at which `folio restore --until` ends. The cluster's time only increases, except at a `folio clock
// set-back`. Set-backs thus divide a history into stretches of increasing time (`Run`), and the wanted time can occur
// once in each of them.

/** An entry, with the cluster's time in ms since the epoch. */
export interface Point {
  readonly index: LogIndex;
  readonly time: number;
}

/**
 * Where a replay ends: with entry `last`, or earlier, just before the first entry whose time is later than `time`. Only
 * entries after index `after` are compared with `time`, because those before a set-back may have later times too.
 */
export interface Cut {
  readonly after: LogIndex;
  readonly time: number;
  readonly last: LogIndex;
}

export function cutAfterEntry(last: LogIndex): Cut {
  return { after: 0, time: Number.POSITIVE_INFINITY, last };
}

export const WHOLE_HISTORY = cutAfterEntry(Number.POSITIVE_INFINITY);

export function isPast(cut: Cut, { index, time }: Point): boolean {
  return index > cut.last || (index > cut.after && time > cut.time);
}

/** Whether a replay that has got this far needs no later entry. */
export function hasReached(cut: Cut, { index, time }: Point): boolean {
  // Entry `cut.after` may be a set-back, which still has the time from before. A later time there doesn't end the
  // replay.
  return isPast(cut, { index, time }) || index >= cut.last || (index >= cut.after && time === cut.time);
}

/** One place where the cluster's clock passed a time. */
export interface Pass {
  /** The last entry before it. */
  readonly point: Point;
  readonly cut: Cut;
}

/** An entry's index and timestamp, and whether the entry sets the cluster's time back to that timestamp. */
interface Stamp extends Point {
  readonly setsBack: boolean;
}

interface Run {
  readonly first: Point;
  last: Point;
  /** The last entry up to the wanted time, and the time of the next. */
  crossing?: { readonly from: Point; readonly to: number };
}

/**
 * Finds every place where the cluster's time passed `time`. It ignores a place where a wrong clock jumped over `time`
 * and was later set back to before it. The end of the history also counts, if its time isn't after `time`.
 * @returns nothing if the time is before the first full backup
 */
export async function findPasses(
  target: ArchiveTarget,
  cluster: ArchivedCluster,
  time: number,
): Promise<readonly Pass[]> {
  const runs = await readRuns(target, cluster, time);
  const cutIn = (run: Run) => {
    return { after: run.first.index, time, last: run === runs.at(-1) ? Number.POSITIVE_INFINITY : run.last.index };
  };
  const passes = runs.flatMap((run, at) => {
    const { crossing } = run;
    if (crossing === undefined) return [];
    const back = runs.slice(at + 1).find(({ first }) => first.time <= time);
    // It was a jump if the step over `time` is at least as large as the later correction.
    const isJump = back !== undefined && crossing.to - crossing.from.time >= run.last.time - back.first.time;
    return isJump ? [] : [{ point: crossing.from, cut: cutIn(run) }];
  });
  const newest = runs.at(-1);
  if (newest === undefined || newest.last.time > time) return passes;
  return [...passes, { point: newest.last, cut: cutIn(newest) }];
}

/**
 * Divides the history at its set-backs. An object's name has the time of its last entry, so a segment only has to be
 * read if the wanted time falls into it, or if it may set the clock back.
 */
async function readRuns(target: ArchiveTarget, cluster: ArchivedCluster, time: number): Promise<readonly Run[]> {
  const start = cluster.fulls[0]?.block;
  if (start === undefined) return [];
  const runs = new Runs(start, time);
  const maySetBack = await locateSetBacks(target, cluster);
  const readEarly = (object: Step["object"]) =>
    "first" in object && maySetBack(object) ? readStamps(target, object) : undefined;
  let wasRead = false;
  for await (const { object, next, reading } of lookAhead(walk(target, cluster), readEarly)) {
    const { block } = object;
    const { last } = runs;
    if (block.index <= last.index) continue;
    const isEarlier = block.time < last.time;
    // Read the segment if the time goes back in it or after it, if it passes the wanted time, or if it is the last.
    const isNotable = isEarlier || runs.wouldCross(block.time) || next === undefined || next.block.time < block.time;
    const stamps = await (reading ?? (isNotable ? readStamps(target, object) : undefined));
    const entries = stamps?.filter(({ index }) => index > last.index);
    // Whether every entry since the previous object is known. Only segments have `first`.
    const isComplete = wasRead && "first" in object && object.first <= last.index + 1;
    // An earlier time is explained if one of the entries sets the clock back. It is also explained if all entries are
    // known and none does: a copy of the cluster must then have written this object.
    const isExplained = entries !== undefined && (isComplete || entries.some(({ setsBack }) => setsBack));
    // Otherwise, assume a set-back among the entries that couldn't be read.
    if (isEarlier && !isExplained) runs.setBack(Math.min(block.time, entries?.[0]?.time ?? block.time));
    for (const entry of entries ?? [{ ...block, setsBack: false }]) runs.add(entry);
    wasRead = entries !== undefined;
  }
  return runs.all;
}

/** Collects the stretches of increasing time from entries in log order, and notes where each passes the wanted time. */
class Runs {
  readonly all: Run[];
  readonly #wanted: number;
  #run: Run;

  constructor(start: Point, wanted: number) {
    this.#run = { first: start, last: start };
    this.all = [this.#run];
    this.#wanted = wanted;
  }

  get last(): Point {
    return this.#run.last;
  }

  wouldCross(time: number): boolean {
    return this.last.time <= this.#wanted && time > this.#wanted;
  }

  /** The cluster's time stands still while the leader's clock is behind it. */
  add({ index, time, setsBack }: Stamp): void {
    if (this.wouldCross(time)) this.#run.crossing = { from: this.last, to: time };
    this.#run.last = { index, time: Math.max(time, this.last.time) };
    if (setsBack) this.setBack(time);
  }

  setBack(time: number): void {
    if (time >= this.last.time) return;
    const first = { index: this.last.index, time };
    this.#run = { first, last: first };
    this.all.push(this.#run);
  }
}

/** Yields each object with the next one, and with the read that `read` has started for it. */
async function* lookAhead<Result>(
  steps: AsyncIterable<Step>,
  read: (object: Step["object"]) => Promise<Result> | undefined,
) {
  const ahead: { readonly object: Step["object"]; readonly reading: Promise<Result> | undefined }[] = [];
  const take = (count: number) => {
    const all = [...ahead];
    return ahead.splice(0, count).map((one, at) => ({ ...one, next: all[at + 1]?.object }));
  };
  for await (const { object } of steps) {
    const reading = read(object);
    // The caller may never await this read, and an unhandled rejection would end the process.
    reading?.catch(() => undefined);
    if (ahead.push({ object, reading }) === READS_AT_ONCE) yield* take(1);
  }
  yield* take(ahead.length);
}

/** The entries, with their leaders' clocks; undefined unless the object is an intact segment. */
async function readStamps(target: ArchiveTarget, object: Step["object"]) {
  if (!("first" in object)) return undefined;
  try {
    return (await readSegment(target, object)).flatMap(stampOf);
  } catch (error) {
    // The replay reports the damage if it needs the segment.
    if (error instanceof ArchiveDamaged) return undefined;
    throw error;
  }
}

function stampOf(entry: Entry): Stamp[] {
  const batch = commandsOf(entry);
  if (batch === undefined) return [];
  const setsBack = batch.commands.some(
    ({ machine, payload }) => machine === SEQUENCE_MACHINE_ID && decodeCommand(payload).kind === "setClockBack",
  );
  return [{ index: entry.index, time: batch.time, setsBack }];
}
