import type { Logger } from "pino";
import { type ClaimedIdentity, claimIdentity, type MemberOptions } from "../../../raft/host.js";
import type { Config } from "../../config/config.js";
import { addressAt, portOf } from "../../config/parsers.js";
import { requirePorts } from "./port-check.js";
import { StartupServer } from "./startup-server.js";
import { type NodeSecurity, openSecurity } from "./tls.js";

/** Determines the node id and store to start with: as configured, or as assigned by the cluster. */
export async function claimNodeIdentity(
  config: Config,
  logger: Logger,
  stopping?: AbortSignal,
): Promise<ClaimedIdentity> {
  if (config.join.length === 0) {
    if (config.nodeId === "auto") throw new Error("NODE_ID=auto requires JOIN");
    return { nodeId: config.nodeId, store: undefined };
  }
  await requirePorts(config);
  const security = await openSecurity(config, logger);
  try {
    return await claimIdentity(memberOptions({ config, logger, security, stopping }));
  } finally {
    security.close();
  }
}

interface JoinContext {
  readonly config: Config;
  readonly logger: Logger;
  readonly security: NodeSecurity;
  readonly stopping?: AbortSignal | undefined;
}

/**
 * Builds the options with which this node finds its cluster and joins it. While it waits to be added, a temporary
 * server on its REST port tells health probes why it isn't ready.
 */
export function memberOptions({ config, logger, security, stopping }: JoinContext) {
  const { nodeId, dataDir, peers, join, otherAddresses, voter, leave, autoRejoin, learnerExpiryMs } = config;
  return {
    nodeId,
    dataDir,
    peers,
    join,
    otherAddresses,
    voter,
    leave,
    autoRejoin,
    learnerExpiryMs,
    logger,
    stopping,
    address: ownPeerAddress(config),
    tls: security.peers,
    async whileJoining(wait) {
      // With PORT=0 the port is random, so no health probe could reach a temporary server.
      const server = config.port === 0 ? undefined : await StartupServer.open(config, security.callers);
      return wait(server).finally(() => server?.close());
    },
  } satisfies MemberOptions;
}

type Addressing = Pick<Config, "nodeId" | "peers" | "advertiseAddress" | "peerPort">;

/**
 * The host:port at which others reach this node's peer port. If PEERS names this host, its port is used, because a port
 * mapping or proxy may lead from there to PEER_PORT.
 */
export function ownPeerAddress({ nodeId, peers, advertiseAddress, peerPort }: Addressing): string {
  const listed = peers.find(({ id }) => id === nodeId)?.address;
  const isItsHost = listed !== undefined && listed === addressAt(advertiseAddress, portOf(listed));
  return isItsHost ? listed : addressAt(advertiseAddress, peerPort);
}
