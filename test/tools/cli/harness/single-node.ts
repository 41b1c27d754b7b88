import { createWriteStream } from "node:fs";
import { Readable } from "node:stream";
import { pipeline } from "node:stream/promises";
import { freePorts, portVariables } from "../../../../cluster/free-ports.js";
import { closeStores, openStores } from "../../../../src/raft/data-dir/open-stores.js";
import { survey } from "../../../../src/raft/offline/survey.js";
import { snapshotFile } from "../../../../src/raft/storage/snapshot/file.js";
import { SnapshotEncoder } from "../../../../src/raft/storage/snapshot/stream.js";
import type { StateRow, StateView } from "../../../../src/raft/storage/state-store.js";
import { type RunningNode, startNode } from "../../../../src/server/node/node.js";
import { allMachines } from "../../../../src/server/recovery/state-machines.js";
import { within } from "../../../cluster/harness/wait.js";
import { draw as drawCommand } from "../../../sequence/world.js";
import { nodeConfig } from "../../../support/node-config.js";
import { fatal, nodeLogger } from "../../../support/node-logger.js";

const HOST = "127.0.0.1";
const PROVENANCE = { principal: "test", clientId: "", generatedBy: "", correlationId: "", requestId: "" };

/** A node that is the only member of its cluster, in this process. */
export async function soloNode(
  dataDir: string,
  nodeId = 1,
  adminKey = "",
  settings: NodeJS.ProcessEnv = {},
): Promise<{ node: RunningNode; peerPort: number; restPort: number }> {
  const ports = (await freePorts(1, HOST))(1);
  const config = nodeConfig({
    NODE_ID: String(nodeId),
    ...portVariables(ports),
    PEERS: `${nodeId}=${HOST}:${ports.peer}`,
    DATA_DIR: dataDir,
    AUTO_CREATE: "true",
    ELECTION_TIMEOUT_MS: "50",
    HEARTBEAT_MS: "10",
    ADMIN_API_KEYS: adminKey,
    ...settings,
  });
  const logger = nodeLogger(nodeId);
  const node = await startNode({ config: { ...config, nodeId }, version: "test", logger, loneFounderMs: 0, fatal });
  return { node, peerPort: ports.peer, restPort: ports.rest };
}

/** Draws `count` numbers, one command each. @returns their counters */
export async function draw(node: RunningNode, prefix: string, count: number): Promise<number[]> {
  const drawn: number[] = [];
  for (let place = 0; place < count; place++) {
    const result = await node.backend.propose(drawCommand(prefix, { provenance: PROVENANCE }));
    if (result.kind !== "drawn") throw new Error(JSON.stringify(result));
    drawn.push(result.ranges[0]?.first ?? 0);
  }
  return drawn;
}

/** Ends the pause after a restore or recovery, without an import. */
export async function endSkipping(node: RunningNode): Promise<void> {
  const result = await node.backend.propose({ kind: "endSkipping", provenance: PROVENANCE, reason: "no list" });
  if (result.kind !== "skippingEnded" || !result.wasSkipping) throw new Error(JSON.stringify(result));
}

/**
 * Creates a stopped node's data directory: starts a node, draws numbers, and stops it again.
 * @param draws how many numbers to draw from each prefix
 * @param caller if given, an API key with this name is created too
 */
export async function createDataDir(
  dataDir: string,
  draws: Readonly<Record<string, number>>,
  caller = "",
): Promise<void> {
  const { node } = await soloNode(dataDir);
  for (const [prefix, count] of Object.entries(draws)) await draw(node, prefix, count);
  if (caller !== "") {
    const made = await node.backend.propose({
      kind: "changeKey",
      provenance: PROVENANCE,
      action: "make",
      name: caller,
      role: "drawer",
      digest: "a".repeat(64),
      overlapMs: 0,
    });
    if (made.kind !== "keyChanged") throw new Error(JSON.stringify(made));
  }
  await node.stop(1000);
}

/** Writes a stopped node's state to a backup file. */
export async function backUp(dataDir: string, file: string): Promise<void> {
  const stores = await openStores({ dataDir, nodeId: 1, notice: () => undefined });
  try {
    const { configuration, applied, term } = survey(stores, 1, allMachines);
    const encoder = new SnapshotEncoder();
    const header = encoder.header({
      clusterId: configuration.clusterId,
      position: applied,
      configuration,
      currentTerm: term,
      time: Date.now(),
      nodeId: 1,
      version: "test",
      level: 1,
    });
    const chunks = chunksOf(stores.state.openView(), encoder, header);
    await pipeline(Readable.from(snapshotFile(chunks)), createWriteStream(file));
  } finally {
    await closeStores(stores);
  }
}

async function* chunksOf(view: StateView, encoder: SnapshotEncoder, header: Uint8Array): AsyncGenerator<Uint8Array> {
  yield header;
  for (let rows = await nextRows(view); rows.length > 0; rows = await nextRows(view)) yield encoder.rows(rows);
  view.close();
  yield encoder.end();
}

function nextRows(view: StateView): Promise<readonly StateRow[]> {
  return within(
    "the next rows of the state",
    new Promise((resolve, reject) => {
      view.next(4096, (failure, rows) => (failure === undefined ? resolve(rows) : reject(failure)));
    }),
  );
}
