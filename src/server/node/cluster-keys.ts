import { OperatingFailure } from "../../lib/errors.js";
import { caughtUp, type Replica } from "../../raft/host.js";
import { type KeyRing, keyIdOf } from "../../sequence/public/host.js";
import type { ClusterKeys, KeyLag } from "../api/auth/api-keys.js";

type KeysReplica = Pick<Replica, "lag" | "read" | "view" | "isDistrusted">;

/** How long `catchUp` waits for a read before it consults the voters' reports. */
const FIRST_READ_MS = 1000;
const UNCHECKED =
  "This node can't check whether the API key is still valid. Keys from its settings, such as ADMIN_API_KEYS, need no check.";

/**
 * Looks up the cluster's API keys for this node's servers. If this copy is stale, apply still rejects a revoked key
 * (sequence/state/api-keys.ts), a read is checked again once it has its data (api/endpoint/still-admitted.ts), and
 * other calls wait for `catchUp` (`ApiKeys.needsCurrentKeys`).
 */
export class ReplicatedKeys implements ClusterKeys {
  /** Returns the API keys that are stored in the replicated state. */
  readonly #ring: () => KeyRing;
  readonly #steadyTime: () => number;
  readonly #replica: KeysReplica | undefined;

  /** @param replica default: the ring is always current */
  constructor(ring: () => KeyRing, steadyTime: () => number, replica?: KeysReplica) {
    this.#ring = ring;
    this.#steadyTime = steadyTime;
    this.#replica = replica;
  }

  get lag(): KeyLag {
    return this.#replica?.lag ?? "none";
  }

  get refusal(): string {
    return this.#replica?.view().refusal ?? "";
  }

  get roles(): ReadonlySet<string> {
    return this.#ring().roles;
  }

  /** Whether every caller needs an API key. */
  get isClosed(): boolean {
    return this.#ring().isClosed;
  }

  /** Finds a key by the hash of its secret. */
  find(digest: string): ReturnType<ClusterKeys["find"]> {
    const held = this.findById(keyIdOf(digest));
    // The id is only the start of the digest, so the whole digest is compared.
    return held?.key.digest === digest ? held : undefined;
  }

  findById(id: string): ReturnType<ClusterKeys["find"]> {
    const held = this.#ring().key(id, this.#steadyTime());
    return held && { ...held, id };
  }

  /**
   * Waits for a linearizable read. A node whose gate is closed serves none, but an administrator must still be able to
   * repair its cluster, for example with `folio members trust`. So the voters' reports count as proof too.
   */
  async catchUp(deadlineMs: number): Promise<void> {
    const replica = this.#replica;
    if (replica === undefined) return;
    const endsAt = performance.now() + deadlineMs;
    const isCurrentWithin = (waitMs: number) =>
      caughtUp(replica, waitMs).then(
        () => true,
        () => isClosedButCurrent(replica),
      );
    if (await isCurrentWithin(Math.min(FIRST_READ_MS, deadlineMs))) return;
    const restMs = endsAt - performance.now();
    if (restMs > 0 && (await isCurrentWithin(restMs))) return;
    throw new OperatingFailure("NOT_EXECUTED", `${this.refusal} ${UNCHECKED}`.trim(), 1000);
  }
}

/**
 * Whether the node serves no reads, but has applied the whole log of a majority of the voters, and so every committed
 * entry. A node that is merely cut off doesn't qualify, because its peers' last reports may be outdated.
 */
function isClosedButCurrent(replica: KeysReplica): boolean {
  const { members, appliedIndex, healthy, ready } = replica.view();
  if (!replica.isDistrusted && (ready || !healthy)) return false;
  const voters = members.filter(({ kind }) => kind === "voter");
  const covered = voters.filter(({ reachable, lastIndex }) => reachable && (lastIndex ?? Infinity) <= appliedIndex);
  return 2 * covered.length > voters.length;
}
