import { setTimeout as pause } from "node:timers/promises";
import type { Administration, Consistency, MembershipChange, MembershipOutcome } from "../../lib/administration.js";
import { OperatingFailure } from "../../lib/errors.js";
import { explain } from "../causes.js";
import type { Configuration } from "../core/types.js";
import { BackupReader } from "../offline/backup.js";
import { isDisplaced } from "../replica/membership/identities.js";
import {
  type Asker,
  type ChangeMembersReply,
  type ChangeMembersRequest,
  type Description,
  PeerCallFailure,
  type PeerCalls,
  type SnapshotResponse,
} from "../transport/transport.js";
import { type AskNode, askLeader, type LeaderResult } from "./leader-client.js";

/** The parts of this node that administration uses. */
export interface AdministeredNode {
  /** The advertised host:port of this node's peer listener. */
  readonly address: string;
  /** The cluster id; "" until the node belongs to a cluster. */
  readonly clusterId: () => string;
  readonly members: () => readonly { readonly id: number; readonly address: string }[];
  /** Submits a change to this node, which only carries it out as leader. `done` is called once. */
  readonly changeMembers: (request: ChangeMembersRequest, done: (reply: ChangeMembersReply) => void) => void;
  /** Resolves when it has applied everything that was committed before the call. */
  readonly caughtUp: (deadlineMs: number) => Promise<void>;
  /** Opens a copy of the state, which the caller must close. `done` is called once. */
  readonly openSnapshot: (done: (result: SnapshotResponse) => void) => void;
}

/** The time limit for asking a node for its id, store and cluster. */
const DESCRIBE_MS = 3000;
/** The pause between probes of a node that isn't listening yet. */
const DESCRIBE_PAUSE_MS = 250;
/**
 * The share of the deadline spent waiting for a new node to respond. The rest is kept for the membership change itself.
 */
const SEARCH_SHARE = 0.75;
/** The longest deadline for adding a node. It exceeds other calls' because the node may still be starting. */
const ADDING_MS_MAX = 120_000;
const PROMOTION_PAUSE_MS = 100;
/** How long to wait for a node id to appear in this node's member list, which can lag behind the leader's. */
const VIEW_LAG_MS = 500;
const VIEW_PAUSE_MS = 20;
/** How long a backup waits for this node to apply everything that has committed. */
const CATCH_UP_MS = 2000;

interface ClusterAdministrationOptions {
  readonly node: AdministeredNode;
  readonly calls: PeerCalls;
  /** The time limit for one change, on any node. Callers can set a shorter one. */
  readonly deadlineMs: number;
}

/** Forwards an operator's requests to the leader, from any node. */
export class ClusterAdministration implements Administration {
  readonly #options: ClusterAdministrationOptions;

  constructor(options: ClusterAdministrationOptions) {
    this.#options = options;
  }

  async changeMembers(
    change: MembershipChange,
    deadlineMs = this.#options.deadlineMs,
    by?: Asker,
  ): Promise<MembershipOutcome> {
    const endsAt =
      performance.now() + Math.min(deadlineMs, change.kind === "add" ? ADDING_MS_MAX : this.#options.deadlineMs);
    if (change.kind === "dismiss") return this.#submit({ ...change, by }, endsAt);
    if (change.kind === "retire") return this.#submit({ ...toRequest(change), by }, endsAt);
    if (change.kind !== "add") {
      // Check for an unknown id first. Later, a missing member could also mean that an earlier attempt removed it.
      const unknown = change.id === undefined ? undefined : await this.#whyAbsent(change.id, endsAt);
      return unknown ?? this.#submit({ ...toRequest(change), by }, endsAt);
    }
    const now = performance.now();
    const found = await this.#describe(change.id, change.address, now + SEARCH_SHARE * (endsAt - now));
    if ("detail" in found) return { kind: "refused", detail: found.detail };
    const { id, address } = change;
    const added = await this.#submit(
      { kind: "add", nodeId: id, storeId: found.storeId, address, level: found.level, by },
      endsAt,
    );
    return added.kind === "done" && change.voter
      ? this.#promoteOnceCaughtUp({ kind: "promote", nodeId: id, by }, added, endsAt)
      : added;
  }

  /** The outcome for an id that isn't a member; undefined if it is one, or if this node knows no members. */
  async #whyAbsent(id: number, endsAt: number): Promise<MembershipOutcome | undefined> {
    const lookUntil = Math.min(endsAt, performance.now() + VIEW_LAG_MS);
    for (;;) {
      const ids = this.#options.node.members().map((member) => member.id);
      if (ids.length === 0 || ids.includes(id)) return undefined;
      if (performance.now() >= lookUntil) {
        return { kind: "absent", detail: `node ${id} is not a member; members are ${ids.join(", ")}` };
      }
      await pause(VIEW_PAUSE_MS);
    }
  }

  /** Probes the node at the address. Returns its description, or why it can't be added under that id. */
  async #describe(id: number, address: string, endsAt: number): Promise<Description | { readonly detail: string }> {
    const found = await this.#waitForListener(address, endsAt);
    if (found instanceof PeerCallFailure) return { detail: explain("newNodeSilent", { finding: found.message }) };
    const ownClusterId = this.#options.node.clusterId();
    if (found.nodeId !== id) return { detail: `the node at ${address} is node ${found.nodeId}, not node ${id}` };
    if (found.clusterId !== "" && found.clusterId !== ownClusterId) {
      return { detail: `node ${id} at ${address} belongs to another cluster, ${found.clusterId}` };
    }
    if (found.clusterId === "" && !found.empty) {
      return { detail: `node ${id} at ${address} is not empty: its data may belong to another cluster` };
    }
    // The probed node's own log says that its id was given to another store, which may have voted under that id. If the
    // old store returned, the same id could vote twice in a term.
    if (found.configuration !== undefined && isDisplaced(found.configuration, found)) {
      const finding = `node ${id} at ${address} has storage id ${found.storeId}, and reports that its node id now belongs to another data directory`;
      return { detail: explain("newNodeDisplaced", { finding }) };
    }
    return found;
  }

  /** Waits for the node, which an operator may add before it has finished starting. */
  async #waitForListener(address: string, endsAt: number): Promise<Description | PeerCallFailure> {
    let failure: PeerCallFailure | undefined;
    for (;;) {
      const leftMs = Math.max(1, Math.ceil(endsAt - performance.now()));
      try {
        return await this.#options.calls.describe(address, Math.min(DESCRIBE_MS, leftMs));
      } catch (error) {
        if (!(error instanceof PeerCallFailure)) throw error;
        // The last probe may have only a few milliseconds, so its timeout says less than the failure before it.
        const wasCutShort = error.kind === "unanswered" && leftMs < DESCRIBE_MS;
        if (failure === undefined || !wasCutShort) failure = error;
        if (error.kind === "refused" || performance.now() + DESCRIBE_PAUSE_MS >= endsAt) return failure;
      }
      await pause(DESCRIBE_PAUSE_MS);
    }
  }

  /** Promotes a new learner. One that doesn't catch up in time stays a learner. */
  async #promoteOnceCaughtUp(
    promotion: ChangeMembersRequest,
    added: MembershipOutcome,
    endsAt: number,
  ): Promise<MembershipOutcome> {
    while (performance.now() < endsAt) {
      const result = await this.#sendToLeader(promotion, endsAt);
      // The member was added, so a failed promotion must not be reported as a failed request.
      if (result.kind === "done") return toOutcome(result.reply);
      await pause(Math.min(PROMOTION_PAUSE_MS, Math.max(0, endsAt - performance.now())));
    }
    return added;
  }

  #sendToLeader(request: ChangeMembersRequest, endsAt: number): Promise<LeaderResult> {
    const { address, members } = this.#options.node;
    const others = members().map((member) => member.address);
    // A request to trust a node's state goes to that node instead of the leader.
    const trusted = request.kind === "trust" ? members().find(({ id }) => id === request.nodeId) : undefined;
    const addresses = trusted === undefined ? [...new Set([address, ...others])] : [trusted.address];
    const deadlineMs = Math.max(1, endsAt - performance.now());
    return askLeader(request, { ask: this.#askNode, addresses, deadlineMs });
  }

  async #submit(request: ChangeMembersRequest, endsAt: number): Promise<MembershipOutcome> {
    const result = await this.#sendToLeader(request, endsAt);
    switch (result.kind) {
      case "done":
        return toOutcome(result.reply);
      case "refused":
        return { kind: "refused", detail: result.reply.reason };
      // No leader was found, so nothing has changed.
      case "unheard": {
        const what =
          request.kind === "trust"
            ? `node ${request.nodeId} did not accept the request`
            : "no leader accepted the request";
        throw new OperatingFailure("NOT_EXECUTED", `${what}: ${result.why}`, 1000);
      }
      case "unknown":
        throw new OperatingFailure(
          "OUTCOME_UNKNOWN",
          `the change may have taken effect; check before you retry: ${result.why}`,
        );
    }
  }

  readonly #askNode: AskNode = (address, request, deadlineMs) => {
    if (address !== this.#options.node.address) return this.#options.calls.changeMembers(address, request, deadlineMs);
    return new Promise((resolve, reject) => {
      const late = new PeerCallFailure("unanswered", `this node did not complete the change within ${deadlineMs} ms`);
      const timer = setTimeout(() => reject(late), deadlineMs);
      this.#options.node.changeMembers(request, (reply) => {
        clearTimeout(timer);
        resolve(reply);
      });
    });
  };

  async *backup(consistency?: Consistency): AsyncIterable<Uint8Array> {
    let mayBeStale = consistency === "local";
    try {
      // Catch up first, or a follower's backup could lack numbers that were already issued.
      if (consistency !== "local") await this.#options.node.caughtUp(CATCH_UP_MS);
    } catch (error) {
      // Without a majority, this node can't catch up. Its own state is then the best backup available.
      if (consistency === "linearizable") throw error;
      mayBeStale = true;
    }
    const backup = await BackupReader.open(this.#options.node);
    if (typeof backup === "string")
      throw new OperatingFailure("NOT_EXECUTED", `Cannot take a backup now: ${backup}.`, 1000);
    try {
      yield* backup.file({ mayBeStale });
    } finally {
      backup.close();
    }
  }
}

function toRequest(change: Exclude<MembershipChange, { readonly kind: "add" | "dismiss" }>): ChangeMembersRequest {
  return { kind: change.kind, nodeId: change.id } as ChangeMembersRequest;
}

function toOutcome({ configuration, leaderId }: ChangeMembersReply): MembershipOutcome {
  return { kind: "done", members: membersOf(configuration), leaderId };
}

function membersOf(configuration: Configuration | undefined): Extract<MembershipOutcome, { kind: "done" }>["members"] {
  return configuration?.members.map(({ id, kind, address }) => ({ id, kind, address })) ?? [];
}
