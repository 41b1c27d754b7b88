import type { Logger } from "pino";
import { FIRST_JOINER_ID } from "../../lib/tls/node-names.js";
import { systemRandomness } from "../../raft/system-clock.js";
import { PeerClient } from "../../raft/transport/grpc/client.js";
import type { PeerAddress } from "../../raft/transport/transport.js";
import type { Config, NodeConfig } from "../config/config.js";
import {
  type ClaimedIdentity,
  claimIdentity,
  Interrupted,
  isIdentityKnown,
  type Joining,
  join,
  LEAVE_MS,
  leave,
  logLeaving,
} from "./join.js";
import { ownPeerAddress } from "./peers.js";
import { requirePorts } from "./port-check.js";
import { StartupServer } from "./startup-server.js";
import { type NodeSecurity, openSecurity } from "./tls.js";

/** Determines the node id and store to start with: as configured, or as assigned by the cluster. */
export async function claimNodeIdentity(
  config: Config,
  logger: Logger,
  stopping?: AbortSignal,
): Promise<ClaimedIdentity> {
  if (config.join.length > 0) {
    await requirePorts(config);
    const security = await openSecurity(config, logger);
    try {
      const claim = (joining: Joining) => claimIdentity(joining, config.nodeId);
      // A port that answered for a moment and was closed again would look like a node that has died.
      if (await isIdentityKnown(config.dataDir, config.nodeId))
        return await claim(joinOptions(config, logger, security));
      return await withStartupServer({ config, logger, security, stopping }, claim);
    } finally {
      security.close();
    }
  }
  if (config.nodeId === "auto") throw new Error("NODE_ID=auto requires JOIN");
  return { nodeId: config.nodeId, store: undefined };
}

/**
 * Asks the cluster to add this empty node.
 * @returns the members to connect to
 * @throws Interrupted, after trying to leave again if LEAVE is set
 */
export async function joinCluster(
  { config, logger, security, stopping }: Asking & { readonly config: NodeConfig },
  storeId: string,
): Promise<readonly PeerAddress[]> {
  const store = { nodeId: config.nodeId, storeId };
  try {
    const { members } = await withStartupServer({ config, logger, security, stopping }, (joining) =>
      join(joining, store),
    );
    return members.filter(({ id }) => id !== config.nodeId).map(({ id, address }) => ({ id, address }));
  } catch (error) {
    // The node may have been added just now. Its next start finds the claim and clears the directory.
    if (error instanceof Interrupted && config.leave)
      logLeaving(await leave(joinOptions(config, logger, security), store, LEAVE_MS), logger);
    throw error;
  }
}

interface Asking {
  readonly config: Config;
  readonly logger: Logger;
  readonly security: NodeSecurity;
  /** Aborted when the node is asked to stop. */
  readonly stopping?: AbortSignal | undefined;
}

/** Runs a step of joining while the REST port answers probes with the reason why the node isn't ready. */
async function withStartupServer<Result>(
  { config, logger, security, stopping }: Asking,
  work: (joining: Joining) => Promise<Result>,
): Promise<Result> {
  // No probe could find a random port.
  const server = config.port === 0 ? undefined : await StartupServer.open(config, security.callers);
  const joining = joinOptions(config, logger, security);
  const notice = (message: string): void => {
    server?.setReason(message);
    joining.notice(message);
  };
  try {
    return await withReminders({ ...joining, notice, stopping }, { warn: (message) => logger.warn(message) }, work);
  } finally {
    await server?.close();
  }
}

export function joinOptions(config: Config, logger: Logger, security: NodeSecurity): Joining {
  const calls = new PeerClient(security.peers);
  return {
    ask: (address, request, deadlineMs) => calls.changeMembers(address, request, deadlineMs),
    addresses: config.join,
    address: ownPeerAddress(config),
    dataDir: config.dataDir,
    randomId: systemRandomness.id,
    notice: (message) => logger.info(message),
    hasCertificate: config.peerTlsDir !== "",
    replaces: config.autoRejoin && config.nodeId !== "auto" && config.nodeId < FIRST_JOINER_ID,
  };
}

const REMIND_MS = 15_000;

export interface Reminder {
  /** Logs a sentence that needs an operator's attention. */
  readonly warn: (message: string) => void;
  readonly intervalMs?: number;
}

/**
 * Logs a reminder periodically while the node waits to join. With a wrong address in JOIN, it would otherwise seem to
 * hang.
 */
export async function withReminders<Result>(
  joining: Joining,
  { warn, intervalMs = REMIND_MS }: Reminder,
  work: (joining: Joining) => Promise<Result>,
): Promise<Result> {
  const beganAt = performance.now();
  let last = "no response yet";
  const notice = (message: string): void => {
    last = message;
    joining.notice(message);
  };
  const reminder = setInterval(() => {
    const seconds = Math.round((performance.now() - beganAt) / 1000);
    warn(`Not in the cluster after ${seconds} s. JOIN is ${joining.addresses.join(",")}. ${last}`);
  }, intervalMs);
  try {
    return await work({ ...joining, notice });
  } finally {
    clearInterval(reminder);
  }
}
