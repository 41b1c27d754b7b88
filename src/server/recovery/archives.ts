import { archiveCommand, ifManual, restoreCommand } from "../../lib/advice.js";
import { ArchiveFailure, ChoiceNeeded } from "../../lib/recovery-errors.js";
import { shellWord } from "../../lib/shell-word.js";
import { instantText } from "../../lib/time.js";
import {
  type Archive,
  currentClusters,
  describeCluster,
  findCluster,
  firstTime,
  planRetirement,
  retire,
  successorsOf,
} from "./archive/histories.js";
import { type ArchivedCluster, describeFailure, findNestedArchives, restorableRanges } from "./archive/layout.js";
import type { RecoveryPorts } from "./ports.js";
import { openArchive } from "./source.js";

// The commands that work on an archive without restoring it. Without a location, they use BACKUP_TO.
// In the advice below, `ifManual(text)` leaves the text out under Compose and Kubernetes, where a script or the chart
// stops the nodes and chooses one.

export type HistoryFacts = Awaited<ReturnType<typeof describeHistory>>;

/** Lists an archive's histories, from the names of its objects. The fields have the API's names. */
export async function describeArchive(ports: RecoveryPorts, location: string | undefined) {
  const archive = await open(ports, location);
  const { target, catalog } = archive;
  try {
    const histories = await explained(archive, describeHistories(archive, catalog.clusters));
    const advice =
      histories.length === 0 ? await explained(archive, adviceIfEmpty(archive)) : adviceFor(archive, histories);
    return {
      location: target.name,
      histories,
      backup_file: catalog.backupFile ?? null,
      advice,
    };
  } finally {
    target.close();
  }
}

/** What `startAfresh` is about to give up. */
export interface Abandonment {
  readonly location: string;
  /** Names the clusters or the backup file, for use in a sentence. */
  readonly what: string;
  readonly histories: readonly HistoryFacts[];
  /** The cluster to keep, if the archive doesn't have it. */
  readonly unknownKept: string | undefined;
}

/**
 * Gives up the histories in an archive, or those that compete with the kept one. It deletes nothing.
 * @param confirm asks the operator, and rejects to cancel before anything is changed; undefined: don't ask
 * @returns sentences that say what it did
 */
export async function startAfresh(
  ports: RecoveryPorts,
  { location, keep }: { readonly location: string | undefined; readonly keep: string | undefined },
  confirm: ((abandonment: Abandonment) => Promise<void>) | undefined,
): Promise<readonly string[]> {
  if (keep !== undefined && !/^[0-9a-f]{4,32}$/.test(keep)) throw new ChoiceNeeded(KEEP_EXPECTED);
  const archive = await open(ports, location);
  const { target, catalog } = archive;
  try {
    const kept = keep === undefined ? undefined : findCluster(catalog, keep);
    // A cluster that hasn't archived anything yet can be kept too, but a typo must not give up everything.
    if (keep !== undefined && kept === undefined && keep.length < 32) throw new ChoiceNeeded(KEEP_EXPECTED);
    const plan = planRetirement(catalog, kept?.id);
    // `revived` is the cluster to keep, if it was given up earlier.
    const { clusters, revived } = plan;
    const what = clusters.length > 0 ? `cluster ${clusters.map(describeCluster).join(", ")}` : plan.backupFile;
    if (what === undefined && revived === undefined) return [`${target.name} contains nothing to abandon.`];
    if (what !== undefined && confirm !== undefined) {
      const histories = await explained(archive, describeHistories(archive, clusters));
      await confirm({ location: target.name, what, histories, unknownKept: kept === undefined ? keep : undefined });
    }
    await explained(archive, retire(target, plan));
    return [
      ...(what === undefined ? [] : [`Abandoned ${what}. Nothing was deleted.`]),
      ...(revived === undefined ? [] : [`Cluster ${describeCluster(revived)} is no longer given up.`]),
    ];
  } finally {
    target.close();
  }
}

const KEEP_EXPECTED =
  "--keep needs a cluster id of 32 hexadecimal digits, or at least 4 that only one id in the archive starts with";

/** @throws ChoiceNeeded, the error that asks the operator for other arguments */
function open(ports: RecoveryPorts, location = ports.backupTo): Promise<Archive> {
  if (location === "") throw new ChoiceNeeded("specify the archive, or set BACKUP_TO");
  return openArchive(ports, location);
}

/** Adds the archive's name to any error of `work`. */
function explained<Result>({ target }: Archive, work: Promise<Result>): Promise<Result> {
  return work.catch((error: unknown) => {
    throw new ArchiveFailure(`the archive ${target.name} can't be read or written: ${describeFailure(error)}`);
  });
}

/** Predecessors first, and otherwise oldest first. */
function describeHistories(archive: Archive, clusters: readonly ArchivedCluster[]): Promise<HistoryFacts[]> {
  return Promise.all(clusters.toSorted(byAge).map((cluster) => describeHistory(archive, cluster)));
}

function byAge(one: ArchivedCluster, other: ArchivedCluster): number {
  return one.predecessors.length - other.predecessors.length || firstTime(one) - firstTime(other);
}

async function describeHistory({ target, catalog }: Archive, cluster: ArchivedCluster) {
  const { id, end, isRetired, predecessors } = cluster;
  const [successor] = successorsOf(catalog, cluster).toSorted(byAge);
  const ranges = (await restorableRanges(target, cluster)).map(({ first, last }) => ({
    from: instantText(first.time),
    until: instantText(last.time),
    first_index: first.index,
    last_index: last.index,
  }));
  const newest = ranges.at(-1);
  return {
    cluster_id: id,
    state: isRetired ? "given up" : successor === undefined ? "current" : "replaced",
    replaced_by: isRetired ? null : (successor?.id ?? null),
    restored_from: predecessors,
    first_entry_at: instantText(firstTime(cluster)),
    last_entry_at: instantText(end.time),
    last_index: end.index,
    restorable_from: newest?.from ?? null,
    restorable_until: newest?.until ?? null,
    is_complete: newest !== undefined && newest.last_index >= end.index,
    restorable_ranges: ranges,
  };
}

async function adviceIfEmpty({ target, catalog: { backupFile } }: Archive): Promise<readonly string[]> {
  const { name } = target;
  if (backupFile !== undefined) {
    const restore = restoreCommand({
      source: shellWord(`${name}/${backupFile}`),
      node: ANY_NODE,
      safetyDistance: "<count>",
    });
    return [
      `${name} has no history, but it has ${backupFile}. To restore that file, ${ifManual("stop all nodes and ")}run ${ifManual("this on one of them: ")}${restore}`,
      `To count from 1 instead, give it up with ${archiveCommand("start-afresh", shellWord(name))}.`,
    ];
  }
  const nested = await findNestedArchives(target);
  if (nested.length === 0)
    return [`${name} has no history. If you expected one, check the location, and that its share is mounted.`];
  return nested.map((folder) => {
    return `${name} is not an archive, but its folder ${folder} is. Run ${archiveCommand("archive", shellWord(`${name}/${folder}`))}.`;
  });
}

/** Only the operator knows which history is production's, so each sentence starts with the case that it is for. */
function adviceFor({ target: { name }, catalog }: Archive, histories: readonly HistoryFacts[]): readonly string[] {
  const inForce = histories.filter(({ state }) => state !== "given up");
  const [only] = inForce;
  if (only === undefined) {
    return [`All histories in ${name} were given up, so empty nodes may create a cluster that counts from 1.`];
  }
  const lost = `If production's data is lost or behind, ${ifManual("stop all nodes that use this archive, and ")}run${ifManual(" this on one of them:")}`;
  const restore = { source: shellWord(name), node: ANY_NODE };
  const waiting =
    "If nodes of a test or a separate cluster wait because of this archive, give them their own BACKUP_TO, or none.";
  if (inForce.length === 1) {
    const end = only.restorable_ranges.at(-1)?.last_index;
    if (end === undefined) return ["Nothing can be restored until the cluster has written a full backup.", waiting];
    const options = only.is_complete ? { safetyDistance: "auto" } : { untilEntry: end, safetyDistance: "<count>" };
    return [`${lost} ${restoreCommand({ ...restore, ...options })}`, waiting];
  }
  const count = currentClusters(catalog).length;
  const safetyDistance = inForce.every(({ is_complete }) => is_complete) ? "auto" : "<count>";
  return [
    count > 1
      ? `${count} histories are current, and Folio doesn't choose between them.`
      : "The archive doesn't show whether a restored cluster is production or a test, nor whether the cluster before it still runs.",
    `${lost} ${restoreCommand({ ...restore, cluster: "<production-id>", safetyDistance })}. It keeps that cluster's documents, and skips the numbers of the others.`,
    `If production is intact and a test has written here, stop the test and run ${archiveCommand("start-afresh", shellWord(name), "--keep <production-id>")}.`,
    "If one node still has its data from before a restore, let it join the new cluster with an empty folder.",
    waiting,
  ];
}

/** With these options, a restore works on an empty folder and on one with data. */
const ANY_NODE = "--data-dir <data-dir> --node-id <id> --address <host:port>";
