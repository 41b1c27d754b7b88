import { archiveCommand } from "../../../lib/advice.js";
import { ChoiceNeeded } from "../../../lib/recovery-errors.js";
import { shellWord } from "../../../lib/shell-word.js";
import { instantText } from "../../../lib/time.js";
import { type Archive, currentClusters, describeCluster, findCluster, firstTime } from "../archive/histories.js";
import type { ArchivedCluster } from "../archive/layout.js";
import { DigestMismatch } from "./apply-archived.js";
import { ArchiveBroken } from "./archived-log.js";
import { type Cut, cutAfterEntry, findPasses, type Pass, type Point, WHOLE_HISTORY } from "./cut.js";

// Which history of an archive a restore continues, and up to where.

export interface SourceOptions {
  /** The cluster's time, in ms since the epoch. */
  readonly until?: number;
  readonly untilEntry?: number;
  /** An id, or its start. */
  readonly cluster?: string;
}

export interface ChosenHistory extends Archive {
  /** The cluster that the operator named, or the only current one. */
  readonly asked: ArchivedCluster;
  /** `asked` and its predecessors, newest first. */
  readonly line: readonly ArchivedCluster[];
  /** The cluster of that line whose data is restored. */
  readonly restored: ArchivedCluster;
  readonly cut: Cut;
}

/**
 * Chooses the cluster to restore and the entry to end at (`cut`). With --until, that may be in a predecessor.
 * @throws ChoiceNeeded if the operator must give other options
 */
export async function chooseHistory(archive: Archive, options: SourceOptions): Promise<ChosenHistory> {
  const { until, untilEntry } = options;
  const asked = chooseCluster(archive, options.cluster);
  const earlier = archive.catalog.clusters.filter(({ id }) => asked.predecessors.includes(id));
  const line = [asked, ...earlier.sort((a, b) => b.predecessors.length - a.predecessors.length)];
  const chosen = { ...archive, asked, line };
  if (untilEntry !== undefined) {
    return { ...chosen, restored: clusterWithEntry(line, untilEntry), cut: cutAfterEntry(untilEntry) };
  }
  // Without a full backup, this cluster can't be restored. Choose it anyway if `until` is after its end, so that the
  // restore fails instead of silently using an earlier cluster's data.
  const isUnrestorable = asked.fulls.length === 0 && (until ?? 0) >= asked.end.time;
  if (until === undefined || isUnrestorable) return { ...chosen, restored: asked, cut: WHOLE_HISTORY };
  for (const restored of line) {
    // A "pass" is a place in the log where the cluster's time went past `until`. After a set-back there can be several.
    const [pass, ...others] = await findPasses(archive.target, restored, until);
    if (pass === undefined) continue;
    if (others.length > 0) throw passedTwice(until, [pass, ...others], { asked, restored });
    return { ...chosen, restored, cut: pass.cut };
  }
  const start = restorableFrom(line);
  throw new ChoiceNeeded(
    `--until ${instantText(until)} is before the archive's start: ${start === undefined ? "no full backup" : instantText(start)}`,
  );
}

type Line = Pick<ChosenHistory, "asked" | "restored">;

/**
 * The options that end a restore with this entry. They include --cluster for a predecessor, because its successor
 * reuses its indexes.
 */
export function optionsToEndAt({ index, time }: Point, { asked, restored }: Line): string {
  return `${restored === asked ? "" : `--cluster ${restored.id} `}--until-entry ${index} (${instantText(time)})`;
}

function passedTwice(until: number, passes: readonly Pass[], line: Line): ChoiceNeeded {
  const choices = passes.map(({ point }) => optionsToEndAt(point, line));
  return new ChoiceNeeded(
    `the cluster's clock was set back, so ${instantText(until)} fits more than one entry. Replace --until with one of these, ` +
      `which are in the order that they happened: ${choices.join(", or ")}`,
  );
}

/**
 * Finds the newest cluster of the line that has a full backup at or before the entry. A restored cluster continues its
 * predecessor's indexes.
 * @throws ChoiceNeeded
 */
function clusterWithEntry(line: readonly ArchivedCluster[], index: number): ArchivedCluster {
  const found = line.find(({ fulls }) => fulls.some(({ block }) => block.index <= index));
  if (found === undefined) throw new ChoiceNeeded(`--until-entry ${index} is before the archive's first full backup`);
  if (index <= found.end.index) return found;
  throw new ChoiceNeeded(
    `--until-entry ${index} is not in the archive: cluster ${found.id} ends with entry ${found.end.index}`,
  );
}

/** The time of these clusters' oldest full backup, in ms since the epoch. */
export function restorableFrom(clusters: readonly ArchivedCluster[]): number | undefined {
  const times = clusters.flatMap(({ fulls }) => fulls.map(({ block }) => block.time));
  return times.length === 0 ? undefined : times.reduce((a, b) => Math.min(a, b));
}

/**
 * Taking a backup file adds a log entry, so a working archive ends at about the file's time or later. If the file is
 * newer by more than this, archiving had stopped, and the file may be the better source.
 */
const FILE_LEAD_MAX_MS = 60_000;

function chooseCluster({ target: { name }, catalog }: Archive, named: string | undefined): ArchivedCluster {
  if (catalog.clusters.length === 0) throw new ChoiceNeeded(`${name} contains no archive`);
  const fitting = named === undefined ? currentClusters(catalog) : [findCluster(catalog, named) ?? []].flat();
  const [only] = fitting;
  const details = `${archiveCommand("archive", shellWord(name))} shows more`;
  if (only === undefined) {
    const found =
      named === undefined ? "only clusters that were given up" : `no cluster ${named}, or several that start with it`;
    const all = catalog.clusters.map(describeCluster).join(", ");
    throw new ChoiceNeeded(`${name} has ${found}. Choose one with --cluster: ${all}. ${details}`);
  }
  if (fitting.length > 1) {
    throw new ChoiceNeeded(
      `${name} has ${fitting.length} histories, and none replaces another: ${fitting.map(describeHistory).join("; ")}. ` +
        `Choose the one whose documents you keep with --cluster. The numbers of the others are skipped. ${details}`,
    );
  }
  const stamp = catalog.backupFile?.replace(/^folio-(....)(..)(..)T(..)(..)(..)Z.*/, "$1-$2-$3T$4:$5:$6Z");
  if (named === undefined && Date.parse(stamp ?? "") > only.end.time + FILE_LEAD_MAX_MS) {
    throw new ChoiceNeeded(
      `the archive in ${name} ends at ${instantText(only.end.time)}, but ${catalog.backupFile} in the same folder is newer. ` +
        `Specify that file, or add --cluster ${only.id} to use the archive`,
    );
  }
  return only;
}

function describeHistory(cluster: ArchivedCluster, _: number, all: readonly ArchivedCluster[]): string {
  const origin = all.find(({ id }) => cluster.predecessors.includes(id));
  const restored = origin === undefined ? "" : `, restored from ${origin.id}`;
  return `${cluster.id} (${instantText(firstTime(cluster))} to ${instantText(cluster.end.time)}${restored})`;
}

/** Whether a replay failed at a known entry, so that a restore that ends before it could still succeed. */
export function isBroken(error: unknown): error is ArchiveBroken | DigestMismatch {
  return error instanceof ArchiveBroken || error instanceof DigestMismatch;
}
