import { isLoopback } from "../../lib/net/loopback.js";
import { RESTORE_RULE, RESTORE_STEPS } from "../../lib/restore-rule.js";
import { shellWord } from "../../lib/shell-word.js";
import { instantText } from "../../lib/time.js";
import type { NodeFolder } from "../../raft/offline.js";
import type { SkippedSeries } from "../../sequence/public/offline.js";
import { isUrl } from "../config/parsers.js";
import type { RecoveryPorts } from "./ports.js";
import type { RecoveryReport } from "./rebuild/force-new-cluster.js";

// What a restore and a recovery report. Both make a node the only member of a new cluster.

export interface StartingNode extends NodeFolder {
  /** host:port of its peer listener. */
  readonly address: string;
}

export interface NewClusterReport {
  /** With the API's field names. */
  readonly cluster: ReturnType<typeof describeCluster>;
  readonly commands: StartCommands;
  /** Paragraphs about the clock, lost events, revoked keys and the shop. */
  readonly notes: readonly string[];
  /** How to start the node and add others. */
  readonly nextSteps: string;
}

export interface StartCommands {
  /** Starts the node as what it was restored for: production, or a drill. */
  readonly start: string;
  /** Starts it without touching production's archive. */
  readonly drill: string;
  /** Adds another node. It has placeholders. */
  readonly join: string;
}

interface Start extends StartingNode {
  /** The archive that was restored. */
  readonly source?: string | undefined;
  readonly isDrill?: boolean;
  /** The old cluster's voters. PEERS lists them, so that the node notices if they are still running. */
  readonly others?: readonly { readonly id: number; readonly address: string }[];
}

type Report = Omit<RecoveryReport, "before">;

export function describeNewCluster({ backupTo, files }: RecoveryPorts, report: Report, start: Start): NewClusterReport {
  // The new node archives to BACKUP_TO of the operator's shell, or else to the archive that was restored.
  const fromShell = backupTo === "" || isUrl(backupTo) ? backupTo : files.absolute(backupTo);
  const archive = fromShell || (start.source ?? "");
  const commands = startCommands(start, archive);
  const notes = [clockNote(report), eventsNote(report), keysNote(report), report.shopWarning ?? ""].filter(
    (note) => note !== "",
  );
  return { cluster: describeCluster(report), commands, notes, nextSteps: nextSteps(start, commands, archive) };
}

function describeCluster({
  configuration,
  end,
  clusterTime,
  series,
  isPaused,
  revoked,
  lastCursor,
  shopWarning,
}: Report) {
  const { clusterId, members } = configuration;
  return {
    cluster_id: clusterId,
    members: members.map(({ id, kind, address }) => ({ id, kind, address })),
    index: end.index,
    term: end.term,
    cluster_time: instantText(clusterTime),
    ...(lastCursor === undefined ? {} : { last_event: lastCursor }),
    series: series.map(describeSeries),
    revoked_keys: revoked,
    reminder: reminder(isPaused),
    ...(shopWarning !== undefined && { shop_warning: shopWarning }),
  };
}

function describeSeries({ prefix, period, scopeKey, isKnown, outcome }: SkippedSeries) {
  const shared = { prefix, period, scope_key: scopeKey, known: isKnown, outcome: outcome.kind };
  switch (outcome.kind) {
    case "skipped": {
      const { first, last } = outcome.range;
      return { ...shared, slots: outcome.slots, first_counter: first, last_counter: last, is_last: outcome.isLast };
    }
    case "refused":
      return { ...shared, code: outcome.code, detail: outcome.detail };
    case "exhausted":
    case "unreachable":
      return shared;
  }
}

/** The text that tells the operator how to let clients draw again. */
function reminder(isPaused: boolean): string {
  const steps = `The steps are in ${RESTORE_STEPS}, or for a program that embeds Folio in docs/embedding.md#restore-an-embedded-node.`;
  if (isPaused) {
    return (
      `Draws are paused, because no client may draw until ${RESTORE_RULE}. ` +
      `Run \`folio finish-restore <file>...\` with each application's list: it imports the lost numbers, and resumes each sequence whose lists agree. ${steps}`
    );
  }
  const unpaused = `Nothing is paused. So that no number repeats, let no client draw until ${RESTORE_RULE}. ${steps}`;
  return `${unpaused} The pause, like the import, needs a safety distance of at least 1: if any numbers were lost, run this command again with a larger --safety-distance (and --replace, for a restore) before you start the node.`;
}

/** The cluster's time never goes back by itself, so a fast clock here would date every later number. */
function clockNote({ clusterTime }: Report): string {
  const day = instantText(clusterTime).slice(0, "2026-12-18".length);
  return `The cluster's day is now ${day} (UTC). If that is in the future, correct this machine's clock, start the node, and run \`folio clock set-back --reason <text>\` before the first draw.`;
}

/** Programs that follow events need to know where to resume. */
function eventsNote({ lastCursor }: Report): string {
  if (lastCursor === undefined) return "";
  return `Events after ${lastCursor} are lost. Consumers that read past that point get a 400 and must resume with after=${lastCursor}.`;
}

function keysNote({ revoked }: Report): string {
  const [first] = revoked;
  if (first === undefined) return "";
  return `The API keys of ${revoked.join(", ")} were revoked. Otherwise, the restore could reactivate keys that you revoked after taking the backup.
To regain access, choose a new admin key and start the node with ADMIN_API_KEYS=<admin-key>. Then give each caller a new key:
  folio keys rotate ${shellWord(first)} --api-key <admin-key>`;
}

/**
 * Only an administrator can end the pause. The key comes from the operator's shell, which refuses the command without
 * one. So no key is ever printed.
 */
const ADMIN_KEYS = `ADMIN_API_KEYS="\${ADMIN_API_KEYS:?}"`;

/** May be empty, so that ALLOW_PLAIN_PEERS works too. With neither, the node exits and says why. */
const PEER_TLS = `PEER_TLS_DIR="\${PEER_TLS_DIR:-}"`;

function needsPeerTls(address: string): boolean {
  return !isLoopback(address.slice(0, address.lastIndexOf(":")));
}

/** @param archive production's; "" if none is known */
function startCommands({ nodeId, dataDir, address, others = [], isDrill }: Start, archive: string): StartCommands {
  const colon = address.lastIndexOf(":");
  const peers = [{ id: nodeId, address }, ...others].sort((a, b) => a.id - b.id);
  const settings = Object.entries({
    NODE_ID: String(nodeId),
    PEERS: peers.map((peer) => `${peer.id}=${peer.address}`).join(","),
    ADVERTISE_ADDRESS: address.slice(0, colon),
    PEER_PORT: address.slice(colon + 1),
    DATA_DIR: dataDir,
  }).map(([name, value]) => `${name}=${shellWord(value)}`);
  const backupTo = archive === "" ? [] : [`BACKUP_TO=${shellWord(archive)}`];
  const fromShell = needsPeerTls(address) ? [PEER_TLS, ADMIN_KEYS] : [ADMIN_KEYS];
  settings.push(...fromShell);
  const command = (...variables: readonly string[]) => `${variables.join(" ")} folio node`;
  // Clear both variables, because FOLIO_BACKUP_TO overrides BACKUP_TO in Folio's container image.
  const drill = command(...settings, "FOLIO_BACKUP_TO=", "BACKUP_TO=");
  return {
    start: isDrill ? drill : command(...settings, ...backupTo),
    drill,
    join: command("NODE_ID=<id>", `JOIN=${shellWord(address)}`, "DATA_DIR=<empty-folder>", ...fromShell, ...backupTo),
  };
}

function nextSteps({ address, others, isDrill }: Start, { start, join }: StartCommands, archive: string): string {
  const peerTls = needsPeerTls(address)
    ? "Set PEER_TLS_DIR in each node's shell to the folder with its certificate, or export ALLOW_PLAIN_PEERS=true if only the nodes can reach its peer port.\n"
    : "";
  if (isDrill) {
    return `${peerTls}Set ADMIN_API_KEYS in your shell, and start the drill with free ports in PORT and GRPC_PORT. Look up a recent document, then delete its folder:
  ${start}`;
  }
  const unknown = archive === "" ? "\nIf the old cluster had BACKUP_TO, add it here and on the other nodes." : "";
  // Only a recovery has `others`: the old voters, which the printed PEERS still lists.
  const whichMembers = others?.length ? "the new members instead of the old" : "all of them";
  // A recovery takes over a node of production, so it is never a drill.
  const forDrill =
    others === undefined ? "This starts production. For a drill, restore again with --drill instead.\n" : "";
  return `${forDrill}${peerTls}Set ADMIN_API_KEYS in your shell, because only an administrator can end the pause.
Then start the node (with the same HOST, PORT, GRPC_PORT and keys as before):
  ${start}${unknown}

It starts as a single-node cluster. Add more nodes, each with its own id and an empty folder. They become voters automatically:
  ${join}

Once they have joined, list ${whichMembers} in this node's PEERS. If PEERS lists only
this node and its data is lost, it creates a new cluster that starts counting from 1 again.`;
}
