import type { Test } from "tap";
import { freePorts, portVariables } from "../../cluster/free-ports.js";
import { startNode } from "../../src/server/node/node.js";
import { nodeConfig } from "../support/node-config.js";
import { fatal, nodeLogger } from "../support/node-logger.js";
import { temporaryFolder } from "../support/temporary-folder.js";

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
  const dataDir = temporaryFolder(t);
  const portsOf = await freePorts(3, HOST);
  const { rest, grpc, peer } = portsOf(1);
  const adminKey = "test-admin";
  const config = nodeConfig({
    ...portVariables({ rest, grpc, peer }),
    PEERS: [1, 2, 3].map((id) => `${id}=${HOST}:${portsOf(id).peer}`).join(","),
    DATA_DIR: dataDir,
    REQUEST_DEADLINE_MS: String(REQUEST_DEADLINE_MS),
    ADMIN_API_KEYS: adminKey,
  });
  const logger = nodeLogger();
  const node = await startNode({ config: { ...config, nodeId: 1 }, version: "test", logger, fatal });
  t.teardown(() => node.stop(0));
  return { restUrl: `http://${HOST}:${rest}`, grpcAddress: `${HOST}:${grpc}`, adminKey };
}
