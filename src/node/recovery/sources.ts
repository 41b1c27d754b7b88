import { type Archive, currentClusters, describeCluster, firstTime } from "../archive/histories.js";
import type { ArchivedCluster, FullBackup } from "../archive/layout.js";
import { DigestMismatch } from "./apply-archived.js";
import { ArchiveBroken, loadArchived } from "./archived-log.js";
import type { RestoreSource } from "./restore.js";
import { ChoiceNeeded } from "./stores.js";

// Which history of an archive a restore continues, and up to where.

export interface SourceOptions {
  /** In ms since the epoch. */
  readonly until?: number;
  readonly cluster?: string;
}

export interface ChosenHistory extends Archive {
  /** The cluster that the operator named, or the only current one. */
  readonly asked: ArchivedCluster;
  /** `asked` and its predecessors, newest first. */
  readonly line: readonly ArchivedCluster[];
  /** The cluster of that line whose data is restored. */
  readonly restored: ArchivedCluster;
  readonly until: number | undefined;
}

const iso = (time: number) => new Date(time).toISOString();

/** @throws ChoiceNeeded */
export function chooseHistory(archive: Archive, { until, cluster: named }: SourceOptions): ChosenHistory {
  const asked = chooseCluster(archive, named);
  const earlier = archive.catalog.clusters.filter(({ id }) => asked.predecessors.includes(id));
  const line = [asked, ...earlier.sort((a, b) => b.predecessors.length - a.predecessors.length)];
  const chosen = { ...archive, asked, line, until };
  if (until === undefined || until >= asked.end.time) return { ...chosen, restored: asked };
  const restored = line.find(({ fulls }) => fulls.some(({ mark }) => mark.time <= until));
  if (restored !== undefined) return { ...chosen, restored };
  const start = restorableFrom(line);
  throw new ChoiceNeeded(
    `--until ${iso(until)} is before the archive's start: ${start === undefined ? "no full backup" : iso(start)}`,
  );
}

/** The time of these clusters' oldest full backup, in ms since the epoch. */
export function restorableFrom(clusters: readonly ArchivedCluster[]): number | undefined {
  const times = clusters.flatMap(({ fulls }) => fulls.map(({ mark }) => mark.time));
  return times.length === 0 ? undefined : times.reduce((a, b) => Math.min(a, b));
}

/** A backup file is reported to its cluster, so an archive that works never ends much earlier than that. */
const FILE_LEAD_MAX_MS = 60_000;

function chooseCluster({ target: { name }, catalog }: Archive, named: string | undefined): ArchivedCluster {
  if (catalog.clusters.length === 0) throw new ChoiceNeeded(`${name} contains no archive`);
  const fitting = named === undefined ? currentClusters(catalog) : catalog.clusters.filter(({ id }) => id === named);
  const [only] = fitting;
  const details = `\`folio archive ${name}\` shows more`;
  if (only === undefined) {
    const found = named === undefined ? "only clusters that were given up" : `no cluster ${named}`;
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
      `the archive in ${name} ends at ${iso(only.end.time)}, but ${catalog.backupFile} in the same folder is newer. ` +
        `Specify that file, or add --cluster ${only.id} to use the archive`,
    );
  }
  return only;
}

function describeHistory(cluster: ArchivedCluster, _: number, all: readonly ArchivedCluster[]): string {
  const origin = all.find(({ id }) => cluster.predecessors.includes(id));
  const restored = origin === undefined ? "" : `, restored from ${origin.id}`;
  return `${cluster.id} (${iso(firstTime(cluster))} to ${iso(cluster.end.time)}${restored})`;
}

/** Whether a replay failed, but could end before the cause. */
export function isBroken(error: unknown): error is ArchiveBroken | DigestMismatch {
  return error instanceof ArchiveBroken || error instanceof DigestMismatch;
}

/** Runs a restore on the chosen history. `run` may be called again with other objects if those turn out to be unusable. */
export async function loadHistory<Result>(
  { target, asked, restored, until }: ChosenHistory,
  warn: (message: string) => void,
  run: (source: RestoreSource, full: FullBackup) => Promise<Result>,
): Promise<Result> {
  const loadUntil = (time: number | undefined) => loadArchived(target, restored, { until: time, warn }, run);
  if (until === undefined || until < asked.end.time) return loadUntil(until);
  // If the clock was ever set back, `until` would end the replay at an earlier entry with a later time. So it only
  // serves to end before damage.
  return loadUntil(undefined).catch((error: unknown) => {
    if (!isBroken(error) || error.intactUntil < until) throw error;
    return loadUntil(until);
  });
}
