import { setTimeout as pause } from "node:timers/promises";
import type { Administration, Consistency, MembershipChange, MembershipOutcome } from "../api/backend.js";
import { OperatingFailure } from "../lib/errors.js";
import type { Configuration } from "../raft/core/types.js";
import { isDisplaced } from "../raft/replica/membership/identities.js";
import { snapshotFile } from "../raft/storage/snapshot/file.js";
import { markedStale } from "../raft/storage/snapshot/stream.js";
import {
  type Asker,
  type ChangeMembersReply,
  type ChangeMembersRequest,
  type Description,
  PeerCallFailure,
  type PeerCalls,
  type SnapshotAnswer,
  type SnapshotSource,
} from "../raft/transport/transport.js";
import { type AskNode, askLeader, type LeaderAnswer } from "./join/leader-client.js";

/** What administration needs of this node. */
export interface AdministeredNode {
  /** host:port of its own peer listener, as others reach it. */
  readonly address: string;
  /** "" before it belongs to one. */
  readonly clusterId: () => string;
  readonly members: () => readonly { readonly id: number; readonly address: string }[];
  /** At this very node; only a leader does it. `done` once. */
  readonly changeMembers: (request: ChangeMembersRequest, done: (reply: ChangeMembersReply) => void) => void;
  /** Resolves when it has applied everything that was committed before the call. */
  readonly caughtUp: (deadlineMs: number) => Promise<void>;
  /** A copy of its state, to be closed. `done` once. */
  readonly openSnapshot: (done: (answer: SnapshotAnswer) => void) => void;
}

const DESCRIBE_MS = 3000;
/** Between two looks for a node that does not listen yet. */
const DESCRIBE_PAUSE_MS = 250;
/** The share of the deadline spent looking for the new node. The rest is needed to add it, or to report why not. */
const SEARCH_SHARE = 0.75;
/** Callers may give a node that is added more time than other calls have: it may be starting just now. */
const ADDING_MS_MAX = 120_000;
/** A node that asks to join has no peer listener yet. */
const LETTING_IN =
  "a node that was started with JOIN asks to be let in by itself; one that is let in by hand must run, with PEERS that name it and the members";
const PROMOTION_PAUSE_MS = 100;
/** A change that has committed is known to every follower within reach well before that. */
const VIEW_LAG_MS = 500;
const VIEW_PAUSE_MS = 20;
const CATCH_UP_MS = 2000;

interface NodeAdministrationOptions {
  readonly node: AdministeredNode;
  readonly calls: PeerCalls;
  /** The time limit for one change, on any node. Callers can set a shorter one. */
  readonly deadlineMs: number;
}

/** Forwards an operator's requests to the leader, from any node. */
export class NodeAdministration implements Administration {
  readonly #options: NodeAdministrationOptions;

  constructor(options: NodeAdministrationOptions) {
    this.#options = options;
  }

  async changeMembers(
    change: MembershipChange,
    deadlineMs = this.#options.deadlineMs,
    by?: Asker,
  ): Promise<MembershipOutcome> {
    const endsAt =
      performance.now() + Math.min(deadlineMs, change.kind === "add" ? ADDING_MS_MAX : this.#options.deadlineMs);
    if (change.kind !== "add") {
      // Before anything is asked: a removal that had to be repeated finds no member either, and was done all the same.
      const unknown = change.id === undefined ? undefined : await this.#whyAbsent(change.id, endsAt);
      return unknown ?? this.#ask({ ...requestOf(change), by }, endsAt);
    }
    const now = performance.now();
    const found = await this.#describe(change.id, change.address, now + SEARCH_SHARE * (endsAt - now));
    if ("detail" in found) return { kind: "refused", detail: found.detail };
    const { id, address } = change;
    const added = await this.#ask(
      { kind: "add", nodeId: id, storeId: found.storeId, address, level: found.level, by },
      endsAt,
    );
    return added.kind === "done" && change.voter
      ? this.#promoteOnceCaughtUp({ kind: "promote", nodeId: id, by }, added, endsAt)
      : added;
  }

  /** Undefined for a member, and while this node knows of none at all. */
  async #whyAbsent(id: number, endsAt: number): Promise<MembershipOutcome | undefined> {
    const lookUntil = Math.min(endsAt, performance.now() + VIEW_LAG_MS);
    for (;;) {
      const ids = this.#options.node.members().map((member) => member.id);
      if (ids.length === 0 || ids.includes(id)) return undefined;
      if (performance.now() >= lookUntil) {
        return { kind: "absent", detail: `node ${id} is no member; members are ${ids.join(", ")}` };
      }
      await pause(VIEW_PAUSE_MS);
    }
  }

  /** Who answers at the address; else why it cannot be let in under that id. */
  async #describe(id: number, address: string, endsAt: number): Promise<Description | { readonly detail: string }> {
    const found = await this.#whoListens(address, endsAt);
    if (found instanceof PeerCallFailure) return { detail: `${found.message}; ${LETTING_IN}` };
    const own = this.#options.node.clusterId();
    if (found.nodeId !== id) return { detail: `at ${address} node ${found.nodeId} answers, not node ${id}` };
    if (found.clusterId !== "" && found.clusterId !== own) {
      return { detail: `node ${id} at ${address} belongs to another cluster, ${found.clusterId}` };
    }
    if (found.clusterId === "" && !found.empty) {
      return { detail: `node ${id} at ${address} is not empty: its store may belong to another cluster` };
    }
    // A displaced store can't return: its replacement may have acted under the same id.
    if (found.configuration !== undefined && isDisplaced(found.configuration, found)) {
      const known = `node ${id} at ${address} holds store ${found.storeId}, and knows that its id was given to another store`;
      return { detail: `${known}: replace its data with \`folio repair --rejoin\`` };
    }
    return found;
  }

  /** Waits for the node, which an operator may add before it has finished starting. */
  async #whoListens(address: string, endsAt: number): Promise<Description | PeerCallFailure> {
    for (;;) {
      try {
        return await this.#options.calls.describe(
          address,
          Math.min(DESCRIBE_MS, Math.max(1, endsAt - performance.now())),
        );
      } catch (error) {
        if (!(error instanceof PeerCallFailure)) throw error;
        if (error.kind === "refused" || performance.now() + DESCRIBE_PAUSE_MS >= endsAt) return error;
      }
      await pause(DESCRIBE_PAUSE_MS);
    }
  }

  /** A learner that does not catch up in time stays one: that much is done. */
  async #promoteOnceCaughtUp(
    promotion: ChangeMembersRequest,
    added: MembershipOutcome,
    endsAt: number,
  ): Promise<MembershipOutcome> {
    while (performance.now() < endsAt) {
      const answer = await this.#answerOf(promotion, endsAt);
      // Whatever else came of it: the member was added, and that must not be reported as a failure.
      if (answer.kind === "done") return doneAs(answer.reply);
      await pause(Math.min(PROMOTION_PAUSE_MS, Math.max(0, endsAt - performance.now())));
    }
    return added;
  }

  #answerOf(request: ChangeMembersRequest, endsAt: number): Promise<LeaderAnswer> {
    const { address, members } = this.#options.node;
    const others = members().map((member) => member.address);
    const addresses = [...new Set([address, ...others])];
    const deadlineMs = Math.max(1, endsAt - performance.now());
    return askLeader(request, { ask: this.#askNode, addresses, deadlineMs });
  }

  async #ask(request: ChangeMembersRequest, endsAt: number): Promise<MembershipOutcome> {
    const answer = await this.#answerOf(request, endsAt);
    switch (answer.kind) {
      case "done":
        return doneAs(answer.reply);
      case "refused":
        return { kind: "refused", detail: answer.reply.reason };
      case "unheard":
        throw new OperatingFailure("NOT_EXECUTED", `no leader took it: ${answer.why}`, 1000);
      case "unknown":
        throw new OperatingFailure("OUTCOME_UNKNOWN", `it may have happened; look before repeating: ${answer.why}`);
    }
  }

  readonly #askNode: AskNode = (address, request, deadlineMs) => {
    if (address !== this.#options.node.address) return this.#options.calls.changeMembers(address, request, deadlineMs);
    return new Promise((resolve, reject) => {
      const late = new PeerCallFailure("unanswered", `this node did not bring it about within ${deadlineMs} ms`);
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
      // A follower may lack numbers that callers already have.
      if (consistency !== "local") await this.#options.node.caughtUp(CATCH_UP_MS);
    } catch (error) {
      // Without a majority, its own state is the best backup there is.
      if (consistency === "linearizable") throw error;
      mayBeStale = true;
    }
    const answer = await new Promise<SnapshotAnswer>((resolve) => this.#options.node.openSnapshot(resolve));
    if ("refusal" in answer) throw new OperatingFailure("NOT_EXECUTED", `No backup now: ${answer.refusal}.`, 1000);
    try {
      const chunks = chunksOf(answer.source);
      yield* snapshotFile(mayBeStale ? markedStale(chunks) : chunks);
    } finally {
      answer.source.close();
    }
  }
}

async function* chunksOf(source: SnapshotSource): AsyncIterable<Uint8Array> {
  const next = () =>
    new Promise<Uint8Array | undefined>((resolve, reject) => {
      source.next((failure, chunk) => (failure === undefined ? resolve(chunk) : reject(failure)));
    });
  for (let chunk = await next(); chunk !== undefined; chunk = await next()) yield chunk;
}

function requestOf(change: Exclude<MembershipChange, { readonly kind: "add" }>): ChangeMembersRequest {
  return { kind: change.kind, nodeId: change.id } as ChangeMembersRequest;
}

function doneAs({ configuration, leaderId }: ChangeMembersReply): MembershipOutcome {
  return { kind: "done", members: membersOf(configuration), leaderId };
}

function membersOf(configuration: Configuration | undefined): Extract<MembershipOutcome, { kind: "done" }>["members"] {
  return configuration?.members.map(({ id, kind, address }) => ({ id, kind, address })) ?? [];
}
