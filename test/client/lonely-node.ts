import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Test } from "tap";
import { freePorts } from "../../cluster/free-ports.js";
import { loadConfig } from "../../src/node/config/config.js";
import { startNode } from "../../src/node/node.js";
import { nodeLogger } from "../support/node-logger.js";

const HOST = "127.0.0.1";
/** The node's timeout for calls without a deadline. */
export const REQUEST_DEADLINE_MS = 4000;

export interface LonelyNode {
  readonly restUrl: string;
  readonly grpcAddress: string;
  readonly adminKey: string;
}

/** One real node of a three-node cluster. It has no leader, but still accepts requests. */
export async function lonelyNode(t: Test): Promise<LonelyNode> {
  const dataDir = await mkdtemp(join(tmpdir(), "folio-lonely-"));
  const portsOf = await freePorts(3, HOST);
  const { rest, grpc, peer } = portsOf(1);
  const adminKey = "test-admin";
  const config = loadConfig({
    PORT: String(rest),
    GRPC_PORT: String(grpc),
    PEER_PORT: String(peer),
    PEERS: [1, 2, 3].map((id) => `${id}=${HOST}:${portsOf(id).peer}`).join(","),
    DATA_DIR: dataDir,
    REQUEST_DEADLINE_MS: String(REQUEST_DEADLINE_MS),
    ADMIN_API_KEYS: adminKey,
  });
  const fatal = (failure: Error): never => {
    throw failure;
  };
  const logger = nodeLogger();
  const node = await startNode({ config: { ...config, nodeId: 1 }, version: "test", logger, fatal });
  t.teardown(async () => {
    await node.stop(0);
    await rm(dataDir, { recursive: true, force: true });
  });
  return { restUrl: `http://${HOST}:${rest}`, grpcAddress: `${HOST}:${grpc}`, adminKey };
}
