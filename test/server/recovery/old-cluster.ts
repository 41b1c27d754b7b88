import type { Entry } from "../../../src/raft/core/types.js";
import type { Stores } from "../../../src/raft/offline/stores.js";
import { readSnapshotFile, snapshotFile } from "../../../src/raft/storage/snapshot/file.js";
import { SnapshotEncoder } from "../../../src/raft/storage/snapshot/stream.js";
import type { StateRow } from "../../../src/raft/storage/state-store.js";
import type { Command } from "../../../src/sequence/command.js";
import type { CommandResult } from "../../../src/sequence/result.js";
import type { NewCluster } from "../../../src/server/recovery/rebuild/force-new-cluster.js";
import { FOUNDERS, LogWriter, SequenceNode } from "../../raft/state-machine/sequence-node.js";
import { levelRaise } from "../../raft/state-machine/tally-node.js";
import { NOVEMBER } from "../../sequence/world.js";
import { replicatedOf } from "./directory.js";

// Backup files of a cluster at any feature level, and the cluster that is restored from one.

export const CLUSTER: NewCluster = {
  nodeId: 1,
  address: "here:7070",
  clusterId: "facade",
  safetyDistance: 0,
  now: NOVEMBER + 3_600_000,
};

/** Runs the commands at this feature level in the cluster to be backed up (id "c0ffee"), under session 2. */
export function oldCluster(commands: readonly Command[], level = 1, configuration = FOUNDERS) {
  const log = new LogWriter();
  log.time = NOVEMBER;
  const node = new SequenceNode();
  node.apply(log.append({ kind: "configuration", configuration }));
  node.apply(log.register(1));
  if (level > 1) node.apply(log.raise(levelRaise(level)));
  const results = commands.map((command, place) => {
    const result = node.apply(log.one(2, place + 1, command), 2).get(place + 1);
    if (result === undefined) throw new Error("the command has no result");
    return result;
  });
  node.flush();
  const rows: StateRow[] = [];
  for (const [key] of node.rows()) rows.push({ key, value: node.state.get(key) ?? new Uint8Array() });
  return { log, results, rows };
}

type OldCluster = Pick<ReturnType<typeof oldCluster>, "log" | "rows">;

export function chunksOf({ log, rows }: OldCluster): readonly Uint8Array[] {
  const encoder = new SnapshotEncoder();
  const chunks = [
    encoder.header({
      clusterId: FOUNDERS.clusterId,
      position: { index: log.entries.length, term: log.term },
      configuration: FOUNDERS,
      currentTerm: 3,
      time: NOVEMBER + 1000,
      nodeId: 2,
      version: "1.2.3",
      level: 1,
    }),
  ];
  for (let at = 0; at < rows.length; at += 5) chunks.push(encoder.rows(rows.slice(at, at + 5)));
  return [...chunks, encoder.end()];
}

/** The backup as the bytes of a file. */
export async function backupOf(old: OldCluster): Promise<Buffer> {
  const pieces: Uint8Array[] = [];
  for await (const piece of snapshotFile(chunksOf(old))) pieces.push(piece);
  return Buffer.concat(pieces);
}

async function* piecesOf(bytes: Buffer): AsyncGenerator<Uint8Array> {
  for (let at = 0; at < bytes.length; at += 1000) yield bytes.subarray(at, at + 1000);
}

export function partsOf(bytes: Buffer) {
  return readSnapshotFile(piecesOf(bytes));
}

/** Applies each command in its own entry, under a new session. Like a node, it lets no paused sequence draw. */
export async function goOn(stores: Stores, commands: readonly Command[]): Promise<CommandResult[]> {
  const { log } = stores;
  const node = replicatedOf(stores);
  const writer = new LogWriter(node.replicated.applied);
  writer.time = CLUSTER.now + 1000;
  const results: CommandResult[] = [];
  const nonce = `after entry ${node.replicated.applied.index}`;
  let session = 0;
  const apply = (entry: Entry) =>
    node.replicated.apply(entry, {
      session,
      nonce,
      registered: (opened) => {
        session = opened;
      },
      completed: (_request, result) => results.push(result as CommandResult),
    });
  apply(writer.registerStore(1, log.storeId, nonce));
  for (const [place, command] of commands.entries()) {
    if (command.kind === "draw" && node.machine.isPaused(command.prefix))
      throw new Error(`${command.prefix} is paused`);
    apply(writer.one(session, place + 1, command));
  }
  await node.flush();
  return results;
}
