import { ChoiceNeeded } from "../../lib/recovery-errors.js";
import { instantText } from "../../lib/time.js";
import type { Stores } from "../../raft/offline.js";
import { asDrillId } from "./archive/histories.js";
import { describeNewCluster, type NewClusterReport, type StartingNode } from "./new-cluster.js";
import type { RecoveryPorts } from "./ports.js";
import type { RestorePoint } from "./rebuild/issued.js";
import { noProposal, type RestoredCluster, type RestoreReport, restoreStores } from "./rebuild/restore-stores.js";
import type { SourceOptions } from "./rebuild/sources.js";
import { readIdentity, readReplaced } from "./replaced-data.js";
import { describeBackup, openSource, type Source } from "./source.js";

/** The argument and the options of `folio restore`. */
export interface RestoreRequest extends Partial<StartingNode>, SourceOptions {
  readonly source: string;
  readonly safetyDistance?: number | "auto";
  readonly idDistance?: number;
  /**
   * --replace: move the folder's existing data aside. A list names other nodes' folders whose data is moved aside too.
   */
  readonly replace?: true | readonly string[];
  readonly compareWith?: readonly string[];
  readonly keepKeys?: true;
  /** The node will run beside production. */
  readonly drill?: true;
}

export interface Preview {
  /** With the API's field names. */
  readonly facts: Awaited<ReturnType<typeof describeSource>>["facts"];
  /** Sentences that help to choose a safety distance. */
  readonly advice: readonly string[];
  /** Sentences about what the automatic distance would do to the formats. */
  readonly warnings: readonly string[];
}

/** The source was verified, but the operator hasn't chosen a safety distance yet. */
export class DistanceNeeded extends ChoiceNeeded {
  constructor(
    message: string,
    readonly preview: Preview,
  ) {
    super(message);
  }
}

export interface Restored extends NewClusterReport {
  readonly node: StartingNode;
  readonly safetyDistance: number;
  readonly backup: ReturnType<typeof describeRestored>;
  readonly archive: Source["archive"];
  /** The folders that now hold old data. */
  readonly moved: readonly string[];
  /** Tells the operator how a number could still be issued twice. */
  readonly warning: string;
}

/** Verifies and describes what `restore` would restore, and changes nothing. */
export async function previewRestore(ports: RecoveryPorts, request: RestoreRequest): Promise<Preview> {
  const source = await openSource(ports, request.source, request);
  return describeSource(ports, source, request).finally(() => source.close());
}

/** Creates a one-node cluster from an archive or a backup. If it fails, the folders are unchanged. */
export async function restore(ports: RecoveryPorts, request: RestoreRequest): Promise<Restored> {
  const { node, missing } = await findNode(ports, request);
  const source = await openSource(ports, request.source, request).catch((error: unknown) => {
    // If options are missing and the source is wrong too, report both at once.
    const reportsBoth = node === undefined && error instanceof ChoiceNeeded;
    throw reportsBoth ? new ChoiceNeeded(`${missingOptions(missing)}. Also, ${error.message}`) : error;
  });
  try {
    // A drill's node serves no clients, so it needs no distance.
    const lacksDistance = request.safetyDistance === undefined && !request.drill;
    if (node === undefined) throw new ChoiceNeeded(missingOptions(lacksDistance ? [...missing, DISTANCE] : missing));
    if (!lacksDistance) return await restoreInto(ports, source, node, request);
    const { obstacle, ...preview } = await describeSource(ports, source, request);
    const advice =
      source.archive === undefined
        ? "nothing was changed: add --safety-distance with more than any sequence has drawn since the backup"
        : "nothing was changed: add --safety-distance auto to accept the suggested value, or pass a number";
    throw new DistanceNeeded(obstacle === undefined ? advice : noProposal(obstacle), preview);
  } finally {
    source.close();
  }
}

const DISTANCE = "--safety-distance <count>";

function missingOptions(options: readonly string[]): string {
  const what = options.length === 1 ? "this option is" : "these options are";
  return `nothing was changed, because ${what} missing: ${options.join(" ")}`;
}

/** The node that the cluster starts with. The data that it replaces supplies its id and address. */
async function findNode(ports: RecoveryPorts, request: RestoreRequest) {
  const { dataDir, replace } = request;
  const isComplete = request.nodeId !== undefined && request.address !== undefined;
  const old = dataDir === undefined || replace === undefined || isComplete ? {} : await readIdentity(ports, dataDir);
  const { nodeId = old.nodeId, address = old.address } = request;
  const options = { "--data-dir <folder>": dataDir, "--node-id <id>": nodeId, "--address <host:port>": address };
  const missing = Object.entries(options).flatMap(([option, value]) => (value === undefined ? [option] : []));
  const isKnown = dataDir !== undefined && nodeId !== undefined && address !== undefined;
  return { node: isKnown ? { dataDir, nodeId, address } : undefined, missing };
}

/**
 * Describes the source by restoring it into a temporary folder. For a backup file, verifying its checksums is enough,
 * unless a distance must be proposed, other folders compared, or its level held.
 */
async function describeSource(ports: RecoveryPorts, source: Source, request: RestoreRequest) {
  const verified = await source.verify();
  const compared = await comparedFolders(ports, request);
  if (verified !== undefined && request.safetyDistance !== "auto" && compared.length === 0 && !ports.holdsLevel) {
    return { facts: verified, advice: [], warnings: [], obstacle: undefined };
  }
  const { safetyDistance = "auto" } = request;
  const build = await prepare(ports, source, request, { compared, safetyDistance, isTrial: true });
  // The temporary node never starts, so any id and address will do.
  const { file, report } = await build({ nodeId: 1, address: "localhost:7070" }, ports.folders.inScratch);
  const { proposal } = report;
  const facts = {
    ...describeBackup(file, report.backup),
    ...source.archive,
    newest_entry_at: instantText(report.time),
    numbers_per_second: Number(report.rate.toPrecision(3)),
    proposed_safety_distance: proposal?.distance ?? null,
    newest_entry: report.index,
    known_until: instantText(report.knownUntil),
    distance_if_stopped: proposal?.ifStopped ?? null,
    outgrown_formats: proposal?.outgrown ?? [],
  };
  const warnings = facts.outgrown_formats.length > 0 ? [outgrownWarning(facts.outgrown_formats)] : [];
  return { facts, advice: distanceAdvice(report), warnings, obstacle: report.obstacle };
}

function distanceAdvice({ proposal, obstacle, knownUntil }: RestoreReport): readonly string[] {
  if (proposal === undefined) {
    return [
      `No safety distance is proposed, because ${obstacle}. Pass more than any sequence has drawn since the newest entry.`,
    ];
  }
  const { distance, ifStopped } = proposal;
  const when = instantText(knownUntil);
  const stopped = `If all nodes stopped at ${when}, --safety-distance ${ifStopped} is enough. Any draws after that time would then repeat.`;
  return [
    `--safety-distance auto is ${distance} numbers, which is enough if the cluster has kept drawing until now. Each counter skips them at its next draw, unless you declare its lists complete.`,
    ...(ifStopped < distance ? [stopped] : []),
  ];
}

function outgrownWarning(formats: readonly string[]): string {
  return `With auto, the counters of these formats outgrow their width or pass their maximum: ${formats.join(", ")}.`;
}

async function restoreInto(
  ports: RecoveryPorts,
  source: Source,
  node: StartingNode,
  request: RestoreRequest,
): Promise<Restored> {
  const { folders } = ports;
  const { dataDir } = node;
  const isReplacing = request.replace !== undefined;
  await (isReplacing ? folders.requireUnused(dataDir) : folders.requireFillable(dataDir));
  await source.verify();
  if (!request.drill) await source.requireStill();
  // Check the folder again, because verifying may have taken minutes.
  if (!isReplacing) await folders.requireFillable(dataDir);
  const { safetyDistance = 0 } = request;
  const compared = await comparedFolders(ports, request);
  const build = await prepare(ports, source, request, { compared, safetyDistance });
  let moved: readonly string[] = [];
  const { file, report } = await (isReplacing
    ? build(node, async (run) => {
        const replaced = await folders.replace(node, otherFolders(ports, request), run);
        moved = replaced.moved;
        return replaced.result;
      })
    : build(node, (run) => folders.fill(node, run), dataDir));
  const { outgrown = [] } = report.proposal ?? {};
  if (safetyDistance === "auto" && outgrown.length > 0) ports.notice(outgrownWarning(outgrown));
  const backup = describeRestored(file, report);
  return {
    ...describeNewCluster(ports, report, {
      ...node,
      source: source.archive?.location,
      isDrill: request.drill === true,
    }),
    node,
    safetyDistance: report.safetyDistance,
    backup,
    archive: source.archive,
    moved,
    warning: request.drill ? DRILL_WARNING : repeatWarning(report, backup.may_be_stale),
  };
}

/** The folders that --replace names, without the new node's own. */
function otherFolders({ files }: RecoveryPorts, { replace, dataDir = "" }: RestoreRequest): readonly string[] {
  if (typeof replace !== "object") return [];
  const folders = new Set(replace.map((folder) => files.absolute(folder)));
  if (dataDir !== "") folders.delete(files.absolute(dataDir));
  return [...folders];
}

/**
 * The stopped nodes' folders whose counters the restore must not fall behind.
 * @throws ChoiceNeeded if a folder that was named doesn't exist: a typo must not turn the comparison off
 */
async function comparedFolders(ports: RecoveryPorts, request: RestoreRequest): Promise<readonly string[]> {
  const { files } = ports;
  const { dataDir, replace, compareWith = [] } = request;
  const folders = [...otherFolders(ports, request), ...compareWith];
  for (const folder of folders) {
    if (!(await files.isFolder(folder))) throw new ChoiceNeeded(`nothing was changed: folder ${folder} does not exist`);
  }
  if (dataDir === undefined || !(await files.isFolder(dataDir))) return folders;
  return replace !== undefined || ports.folders.replacedDataIn(dataDir) !== undefined ? [dataDir, ...folders] : folders;
}

/** Provides new, empty stores for `run` to fill: in the node's folder, or in a temporary one for a dry run. */
type InStores = (run: (stores: Stores) => Promise<RestoreReport>) => Promise<RestoreReport>;

/**
 * Returns a function that runs the restore. That function may call `inStores` several times, because it starts over
 * with new stores if an archive's object turns out to be unusable.
 */
async function prepare(
  ports: RecoveryPorts,
  source: Source,
  { keepKeys, idDistance, drill }: RestoreRequest,
  {
    compared,
    ...distance
  }: { readonly compared: readonly string[] } & Pick<RestoredCluster, "safetyDistance" | "isTrial">,
) {
  // Loading may take minutes, so fail now if a node is still running in one of these folders.
  for (const folder of compared) await ports.folders.requireUnused(folder);
  return ({ nodeId, address }: Omit<StartingNode, "dataDir">, inStores: InStores, filling?: string) =>
    source.load(async ({ parts, log }, file) => {
      const cluster = {
        nodeId,
        address,
        clusterId: drill ? asDrillId(ports.newClusterId()) : ports.newClusterId(),
        now: ports.clock.wall(),
        holdsLevel: ports.holdsLevel,
        keepsKeys: keepKeys === true,
        ...distance,
        idDistance,
        log,
        readLater: source.later,
        readReplaced: (after: RestorePoint) => readReplaced(ports, { folders: compared, filling }, after),
      };
      return { file, report: await inStores((stores) => restoreStores(stores, parts, cluster)) };
    });
}

function describeRestored(file: string, { backup, time, rows, bytes }: RestoreReport) {
  return { ...describeBackup(file, backup), newest_entry_at: instantText(time), rows, bytes };
}

const DRILL_WARNING =
  "This is a drill: leave production running, and let no client reach this node, whose numbers may repeat production's.";

function repeatWarning({ backup, knownUntil, safetyDistance }: RestoreReport, isStale: boolean): string {
  const stale = isStale ? " The backup may be stale: its node could not confirm that it was up to date." : "";
  const missing =
    safetyDistance > 0
      ? `and will be issued again if your lists lack more than ${safetyDistance} of them`
      : "and will be issued again, because --safety-distance is 0";
  // Use the newest entry's time, not the backup's: a node that was cut off also lacks draws from before its backup.
  return (
    `Stop all nodes of the old cluster ${backup.clusterId} before you start this one: both would issue the same numbers.` +
    `${stale} Numbers drawn after ${instantText(knownUntil)}, its newest entry, are not in the backup ${missing}.`
  );
}
