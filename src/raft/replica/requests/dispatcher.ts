import { BinaryWriter } from "@bufbuild/protobuf/wire";
import { Batch, Group, SessionCommand } from "../../../generated/folio/log/v1/log.js";
import { invariant } from "../../../lib/assert.js";
import type { Timers } from "../../../lib/clock.js";
import { explain } from "../../causes.js";
import type { RaftCore } from "../../core/raft.js";
import type { NodeId, Position } from "../../core/types.js";
import { type OwnOutcomes, SESSION_MACHINE_ID } from "../../state-machine/replicated-state.js";
import type { Forward, ForwardRejected } from "../../transport/transport.js";
import type { FlowControl } from "../flow/flow-control.js";
import type { ClusterLevel } from "../membership/cluster-level.js";
import { LIMITS } from "../options.js";
import type { ReplicaObserver } from "../ports.js";
import { BatchWindow, Pacer } from "./batching.js";
import type { Gate } from "./gate.js";
import type { Proposals } from "./proposals.js";

/** The attempt id of session registrations, which belong to no session. */
const REGISTRATION_ATTEMPT = 0;
const RETRY_AFTER_MS = 1000;

interface DispatcherOptions {
  readonly nodeId: NodeId;
  readonly heartbeatMs: number;
  readonly proposals: Proposals;
  readonly gate: Gate;
  readonly sessions: SessionKeeper;
  readonly transport: Pick<FlowControl, "send" | "hasBacklog">;
  /** The timestamp for the next entry, in ms since the epoch. */
  readonly timeToStamp: (core: RaftCore) => number;
  readonly timers: Timers;
  /** Requests a turn. */
  readonly wake: () => void;
  readonly observer: Pick<ReplicaObserver, "entryPacked">;
  readonly level: Pick<ClusterLevel, "raiseDue" | "proposed">;
}

/** Gets commands into the log: the leader batches them into entries, and other nodes forward them to the leader. */
export class Dispatcher {
  readonly #options: DispatcherOptions;
  readonly #inbox = new Inbox();
  /** The two reasons to delay an entry so that more commands can join it (batching.ts). */
  readonly #batchWindow = new BatchWindow();
  readonly #pacer: Pacer;
  /**
   * A new command only triggers a turn once this many are queued. With fewer, the leader would pack nothing anyway until
   * its log write or the pacer's wait ends, and both trigger a turn themselves.
   */
  #quietBelow = 0;
  #completedCount = 0;
  /** Commands stayed in the queue, because too many are in flight. */
  #awaitsRoom = false;
  readonly #writer = new BinaryWriter();
  /** Each node's last registration that this leader packed, with its position. */
  readonly #registrations = new Map<NodeId, Position & Pick<ForwardedGroup, "bytes">>();
  #forwardNotBefore = Number.NEGATIVE_INFINITY;

  constructor(options: DispatcherOptions) {
    this.#options = options;
    this.#pacer = new Pacer(options.timers, options.wake);
  }

  get #queuedCount(): number {
    return this.#options.proposals.queuedCount + this.#inbox.commandCount;
  }

  /** Whether a turn could send or pack the waiting commands. */
  get needsTurn(): boolean {
    return this.#queuedCount >= this.#quietBelow;
  }

  /** Called before each turn's other calls. */
  beginTurn(): void {
    this.#quietBelow = 0;
  }

  stop(): void {
    this.#pacer.cancel();
  }

  /** Allows an immediate resend, because messages to the previous leader or on the previous stream may be lost. */
  leaderChanged(): void {
    this.#forwardNotBefore = Number.NEGATIVE_INFINITY;
    this.#options.sessions.leaderChanged();
  }

  receiveForward(core: RaftCore, from: NodeId, { forwardId, group: bytes, commandCount }: Forward): void {
    if (core.roleName !== "leader") {
      this.#reject(core, { to: from, forwardId, reason: "notLeader" });
      return;
    }
    const registersSession = commandCount === 1 && Group.decode(bytes).session === 0;
    if (registersSession && this.#isRegistering(core, { from, bytes })) return;
    const taken = this.#inbox.add({ from, forwardId, bytes, commandCount, registersSession });
    if (!taken) this.#reject(core, { to: from, forwardId, reason: "overloaded" });
  }

  /**
   * Whether this registration is already in the leader's log, uncommitted and of this term. A duplicate would take its
   * own entry and write, ahead of all waiting commands.
   */
  #isRegistering(core: RaftCore, { from, bytes }: Pick<ForwardedGroup, "from" | "bytes">): boolean {
    const packed = this.#registrations.get(from);
    if (packed === undefined || packed.term !== core.term || packed.index <= core.commitIndex) return false;
    return Buffer.compare(packed.bytes, bytes) === 0;
  }

  #reject(core: RaftCore, rejection: { to: NodeId; forwardId: number; reason: ForwardRejected["reason"] }): void {
    const { to, ...rest } = rejection;
    if (to === this.#options.nodeId) return;
    this.#options.transport.send(to, [{ type: "forwardRejected", ...rest, leaderId: core.leader }]);
  }

  receiveRejection({ forwardId, reason }: ForwardRejected, now: number): void {
    if (forwardId === REGISTRATION_ATTEMPT) return;
    // Back off, or resent commands would be rejected again in every turn.
    this.#forwardNotBefore = now + this.#options.heartbeatMs;
    switch (reason) {
      case "notLeader":
        this.#options.proposals.rejected(forwardId);
        return;
      case "clockSkew":
        this.#options.proposals.failRejected(forwardId, explain("leaderClockSkewed"), RETRY_AFTER_MS);
        return;
      case "stopped":
        this.#options.proposals.failRejected(forwardId, explain("leaderStopped"), RETRY_AFTER_MS);
        return;
      case "overloaded":
        this.#options.proposals.failRejected(forwardId, "Too many requests are queued on the leader.", RETRY_AFTER_MS);
    }
  }

  /** Sends the node's registration to the leader, if there is one and it has to be sent. */
  register(core: RaftCore, now: number): void {
    const { leader } = core;
    const group = leader === undefined ? undefined : this.#options.sessions.registrationDue(now);
    if (leader === undefined || group === undefined) return;
    const registration = { type: "forward", forwardId: REGISTRATION_ATTEMPT, commandCount: 1, group } as const;
    if (leader === this.#options.nodeId) this.receiveForward(core, leader, registration);
    else this.#options.transport.send(leader, [registration]);
  }

  /** Called after entries were applied and their callers got their results. */
  applied(now: number): void {
    this.#options.proposals.endTurn(now);
    const { completedCount } = this.#options.proposals;
    this.#batchWindow.answered(completedCount - this.#completedCount, now);
    this.#completedCount = completedCount;
    if (!this.#awaitsRoom || this.#options.proposals.room <= 0) return;
    this.#awaitsRoom = false;
    this.#options.wake();
  }

  /** Packs the waiting commands unless more are expected soon. Those that arrive during a write form the next entry. */
  packWhenDue(core: RaftCore, now: number, isWriting: boolean): void {
    const queued = this.#queuedCount;
    this.#pacer.observe(core.commitIndex, queued);
    if (isWriting) this.#quietBelow = Number.POSITIVE_INFINITY;
    else if (this.#pacer.waits(queued, now)) this.#quietBelow = this.#pacer.enough;
    else if (queued > 0 && this.#batchWindow.waits(this.#options.proposals.queuedCount, now)) this.#options.wake();
    else this.#pack(core, now);
  }

  /** Proposes one entry: first the groups that other nodes forwarded, then this node's commands as far as they fit. */
  #pack(core: RaftCore, now: number): void {
    const isFull = core.lastIndex - core.commitIndex >= LIMITS.uncommittedEntriesMax;
    if (isFull || !core.acceptsProposals) return;
    this.#raiseLevel(core, now);
    const groups = this.#inbox.take({ commands: LIMITS.entryCommandsMax, bytes: LIMITS.entryBytesMax });
    const packed = groups.map((group) => group.bytes);
    let commands = 0;
    let bytes = 0;
    for (const group of groups) {
      commands += group.commandCount;
      bytes += group.bytes.length;
    }
    const room = { commands: LIMITS.entryCommandsMax - commands, bytes: LIMITS.entryBytesMax - bytes };
    // The value that `#queuedCount` will reach if every caller in this entry sends another request.
    let expected = commands;
    if (groups[0]?.registersSession !== true && room.commands > 0 && room.bytes > 0) {
      const ownGroup = this.#packOwn(room, now);
      if (ownGroup !== undefined) {
        packed.push(ownGroup.bytes);
        commands += ownGroup.commandCount;
        expected += ownGroup.requestCount;
      }
    }
    if (packed.length === 0) return;
    const payload = Batch.encode({ time: this.#options.timeToStamp(core), groups: packed }, this.#writer).finish();
    const position = core.propose([payload], now, new Set(groups.map(({ from }) => from)));
    invariant(position !== undefined, "a leader that accepts proposals must append them");
    this.#pacer.packed({ index: position.index, commands: expected }, now);
    // The entry was full, so waiting can't make the next one larger.
    if (this.#queuedCount > 0) this.#pacer.cancel();
    // This turn starts the entry's write, and nothing more is packed until it ends. So new commands needn't trigger a
    // turn.
    this.#quietBelow = Number.POSITIVE_INFINITY;
    const [first] = groups;
    if (first?.registersSession === true) this.#registrations.set(first.from, { ...position, bytes: first.bytes });
    this.#options.observer.entryPacked({ index: position.index, commands, bytes: payload.length });
  }

  /**
   * Proposes a higher feature level if one is due. It goes before any command, so that a new cluster starts at the
   * newest level that all members support.
   */
  #raiseLevel(core: RaftCore, now: number): void {
    const raise = this.#options.level.raiseDue(core);
    if (raise === undefined) return;
    const payload = Batch.encode(
      { time: this.#options.timeToStamp(core), groups: [raise.group] },
      this.#writer,
    ).finish();
    const position = core.propose([payload], now);
    invariant(position !== undefined, "a leader that accepts proposals must append them");
    this.#options.level.proposed(position, raise.level);
    this.#options.observer.entryPacked({ index: position.index, commands: 1, bytes: payload.length });
  }

  /** Encodes a group of the commands that this node accepted itself; undefined if none may be sent now. */
  #packOwn(room: { readonly commands: number; readonly bytes: number }, now: number) {
    const { sessions, gate, proposals } = this.#options;
    if (sessions.session === 0 || !gate.isOpen || !proposals.hasQueued) return undefined;
    const bytes = Math.min(room.bytes, proposals.room);
    if (bytes > 0) return proposals.pack(sessions.session, { commands: room.commands, bytes }, now);
    this.#awaitsRoom = true;
    return undefined;
  }

  /** Forwards waiting commands to the leader, many per message. */
  forward(leader: NodeId, now: number): void {
    if (now < this.#forwardNotBefore) return;
    while (!this.#options.transport.hasBacklog(leader)) {
      const group = this.#packOwn({ commands: LIMITS.entryCommandsMax, bytes: LIMITS.entryBytesMax }, now);
      if (group === undefined) return;
      const { bytes, commandCount, attempt } = group;
      this.#options.transport.send(leader, [{ type: "forward", forwardId: attempt, group: bytes, commandCount }]);
    }
  }

  /** Rejects the forwarded commands that this node didn't propose before it lost leadership. */
  rejectInbox(core: RaftCore): void {
    for (const { from: to, forwardId } of this.#inbox.takeAll()) {
      this.#reject(core, { to, forwardId, reason: "notLeader" });
    }
  }

  /**
   * Rejects the forwarded commands, because the whole cluster must stop (`Gate.stopsPeers`). Session registrations
   * stay queued: they issue no numbers, and a starting node needs one.
   */
  rejectForStop(core: RaftCore): void {
    for (const group of this.#inbox.takeAll()) {
      if (group.registersSession) this.#inbox.add(group);
      else this.#reject(core, { to: group.from, forwardId: group.forwardId, reason: "stopped" });
    }
  }

  /** The leader's clock is too far off to stamp entries: proposes nothing, and fails the waiting commands. */
  rejectForSkew(core: RaftCore): void {
    for (const { from: to, forwardId } of this.#inbox.takeAll()) {
      this.#reject(core, { to, forwardId, reason: "clockSkew" });
    }
    this.#options.proposals.failQueued(explain("leaderClockSkewed"));
  }
}

/** A group that another node forwarded, waiting at the leader to be packed. */
export interface ForwardedGroup {
  readonly from: NodeId;
  readonly forwardId: number;
  readonly bytes: Uint8Array;
  readonly commandCount: number;
  /** A registration is alone in its entry: the entry's index is the session's id. */
  readonly registersSession: boolean;
}

/** Forwarded groups in order of arrival, bounded. */
export class Inbox {
  #groups: ForwardedGroup[] = [];
  #commandCount = 0;

  get commandCount(): number {
    return this.#commandCount;
  }

  /** Returns whether there was room. */
  add(group: ForwardedGroup): boolean {
    if (group.registersSession && this.#replaceRegistration(group)) return true;
    if (this.#commandCount + group.commandCount > LIMITS.forwardedMax) return false;
    this.#groups.push(group);
    this.#commandCount += group.commandCount;
    return true;
  }

  /**
   * Keeps only a node's newest registration. Nodes repeat theirs until it is applied and each takes its own entry, so
   * on a slow disk duplicates would delay everything else.
   */
  #replaceRegistration(group: ForwardedGroup): boolean {
    const index = this.#groups.findIndex(({ registersSession, from }) => registersSession && from === group.from);
    if (index === -1) return false;
    this.#groups[index] = group;
    return true;
  }

  /**
   * Takes the groups for one entry: a registration alone if it is the oldest, otherwise the oldest groups, skipping
   * registrations. So a registration waits for at most one such entry, and never splits a batch. The first group is
   * taken however large it is.
   */
  take(limit: { readonly commands: number; readonly bytes: number }): ForwardedGroup[] {
    const [first] = this.#groups;
    if (first?.registersSession === true) {
      this.#commandCount -= first.commandCount;
      return this.#groups.splice(0, 1);
    }
    const taken: ForwardedGroup[] = [];
    const left: ForwardedGroup[] = [];
    let commands = 0;
    let bytes = 0;
    let isFull = false;
    for (const group of this.#groups) {
      if (taken.length > 0 && !group.registersSession) {
        isFull ||= commands + group.commandCount > limit.commands || bytes + group.bytes.length > limit.bytes;
      }
      if (isFull || group.registersSession) {
        left.push(group);
        continue;
      }
      taken.push(group);
      commands += group.commandCount;
      bytes += group.bytes.length;
    }
    this.#groups = left;
    this.#commandCount -= commands;
    return taken;
  }

  /** Removes all groups. None of them was proposed. */
  takeAll(): ForwardedGroup[] {
    this.#commandCount = 0;
    return this.#groups.splice(0);
  }
}

/** The node's session: registered through the log before it serves, and again if it was closed. */
export class SessionKeeper {
  /** Random per start, to tell this process's registration from all others. */
  readonly nonce: string;
  readonly #group: Uint8Array;
  readonly #repeatMs: number;
  #session = 0;
  #isRepeatDue = false;
  #sentAt = Number.NEGATIVE_INFINITY;

  constructor(options: {
    readonly nodeId: NodeId;
    readonly storeId: string;
    readonly nonce: string;
    readonly repeatMs: number;
  }) {
    const { nodeId, storeId, nonce, repeatMs } = options;
    this.nonce = nonce;
    this.#repeatMs = repeatMs;
    const payload = SessionCommand.encode({ body: { $case: "register", value: { nodeId, storeId, nonce } } }).finish();
    // A registration has no session yet, so its session and request numbers are 0.
    const commands = [{ request: 0, machine: SESSION_MACHINE_ID, payload }];
    this.#group = Group.encode({ session: 0, lowWater: 0, commands }).finish();
  }

  /** 0 while none is open. */
  get session(): number {
    return this.#session;
  }

  /** The callbacks through which apply reports this node's registration and the results of its commands. */
  ownOutcomes(
    callbacks: Pick<OwnOutcomes, "completed" | "commandFailed"> & { readonly opened: () => void },
  ): OwnOutcomes {
    const keeper = this;
    return {
      get session() {
        return keeper.#session;
      },
      nonce: this.nonce,
      registered: (session) => {
        if (session === this.#session) return;
        this.#session = session;
        callbacks.opened();
      },
      completed: callbacks.completed,
      commandFailed: (index) => callbacks.commandFailed?.(index),
    };
  }

  closed(): void {
    this.#session = 0;
    this.#sentAt = Number.NEGATIVE_INFINITY;
  }

  /** The leader changed, so a registration sent to the old one may be lost. */
  leaderChanged(): void {
    this.#sentAt = Number.NEGATIVE_INFINITY;
  }

  /**
   * Sends the registration again, although its session is open. It changes no state, but gives all nodes a common entry
   * at which to hash their rows (health/rows-digest.ts).
   */
  repeatOnce(): void {
    this.#isRepeatDue = true;
  }

  /** The encoded group to send now; undefined if there is a session, or a registration is in flight. */
  registrationDue(now: number): Uint8Array | undefined {
    if ((this.#session !== 0 && !this.#isRepeatDue) || now - this.#sentAt < this.#repeatMs) return undefined;
    this.#isRepeatDue = false;
    this.#sentAt = now;
    return this.#group;
  }
}
