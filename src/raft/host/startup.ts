import { systemRandomness } from "../../lib/system-clock.js";
import { FIRST_JOINER_ID } from "../../lib/tls/node-names.js";
import { explain } from "../causes.js";
import { PeerClient } from "../transport/grpc/client.js";
import { peerSecurity } from "../transport/grpc/tls.js";
import type { PeerAddress, PeerCalls } from "../transport/transport.js";
import {
  type ClaimedIdentity,
  Interrupted,
  isIdentityKnown,
  type Joining,
  join,
  LEAVE_MS,
  leave,
  logLeaving,
  type OwnStore,
  requestIdentity,
} from "./join.js";
import { type Defaulted, type MemberOptions, withDefaults } from "./options.js";

/**
 * Determines the node id and store to open the data directory with. It finishes an interrupted leave, and for "auto"
 * asks the cluster for an id. Only a node with `join` needs it.
 * @throws Interrupted; Error if the claim file is damaged
 */
export async function claimIdentity(wanted: MemberOptions): Promise<ClaimedIdentity> {
  const options = withDefaults(wanted);
  const joining = joinOptions(options, new PeerClient(peerSecurity(options.tls)));
  const claim = (asking: Joining) => requestIdentity(asking, options.nodeId);
  // Skip `whileJoining` if there is nothing to wait for. It opens a temporary port for health probes, and a port that
  // responds briefly and then closes would look like a crash.
  return (await isIdentityKnown(options.dataDir, options.nodeId))
    ? claim(joining)
    : waitForCluster(options, joining, claim);
}

/**
 * Asks the cluster to add this empty store.
 * @returns the members to connect to
 * @throws Interrupted, after trying to leave again if `leave` is set
 */
export async function joinCluster(
  options: Defaulted<MemberOptions>,
  joining: Joining,
  store: OwnStore,
): Promise<readonly PeerAddress[]> {
  try {
    const { members } = await waitForCluster(options, joining, (asking) => join(asking, store));
    return members.filter(({ id }) => id !== store.nodeId).map(({ id, address }) => ({ id, address }));
  } catch (error) {
    // The node may have been added just now. Its next start finds the claim and clears the directory.
    if (error instanceof Interrupted && options.leave)
      logLeaving(await leave(joining, store, LEAVE_MS), options.logger);
    throw error;
  }
}

function waitForCluster<Result>(
  { logger, stopping, whileJoining = (wait) => wait(undefined) }: MemberOptions,
  joining: Joining,
  work: (joining: Joining) => Promise<Result>,
): Promise<Result> {
  return whileJoining((status) => {
    const notice = (message: string): void => {
      status?.setReason(message);
      joining.notice(message);
    };
    const setRetired = (isRetired: boolean) => status?.setRetired(isRetired);
    return withReminders(
      { ...joining, notice, setRetired, stopping },
      { warn: (message) => logger.warn(message) },
      work,
    );
  });
}

export function joinOptions(options: Defaulted<MemberOptions>, calls: PeerCalls): Joining {
  const { nodeId, address, dataDir, logger } = options;
  return {
    ask: (at, request, deadlineMs) => calls.changeMembers(at, request, deadlineMs),
    addresses: options.join,
    address,
    dataDir,
    randomId: systemRandomness.id,
    notice: (message) => logger.info(message),
    // A node with a fixed id may take it back from its own lost store. Automatic ids start at FIRST_JOINER_ID.
    replaces: options.autoRejoin && nodeId !== "auto" && nodeId < FIRST_JOINER_ID,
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
    warn(explain("stillJoining", { seconds, addresses: joining.addresses, lastNotice: last }));
  }, intervalMs);
  try {
    return await work({ ...joining, notice });
  } finally {
    clearInterval(reminder);
  }
}
