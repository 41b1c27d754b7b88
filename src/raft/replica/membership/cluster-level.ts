import { Group, SessionCommand } from "../../../generated/folio/log/v1/log.js";
import { explain, NO_REASON, type Reason, reasonFor } from "../../causes.js";
import type { RaftCore } from "../../core/raft.js";
import type { LogIndex, NodeId, Position } from "../../core/types.js";
import {
  FIRST_LEVEL,
  levelTooOldMessage,
  NEWEST_LEVEL,
  OLDEST_LIVE_LEVEL,
} from "../../state-machine/feature-levels.js";
import { SESSION_MACHINE_ID } from "../../state-machine/replicated-state.js";
import type { ReplicaObserver } from "../ports.js";

/** Why a new node's feature level keeps it from joining. */
export interface LevelRejection {
  readonly reason: string;
  /** The rejection is temporary: this leader will soon know the level. */
  readonly isTemporary: boolean;
}

interface ClusterLevelOptions {
  /** The newest level that this node supports; undefined: NEWEST_LEVEL. */
  readonly newest: number | undefined;
  /**
   * Whether an operator holds the level to allow a downgrade. A new cluster ignores this, because it has no version to
   * go back to.
   */
  readonly isHeld: () => boolean;
  readonly applied: () => { readonly level: number; readonly index: LogIndex };
  readonly reportedBy: (peer: NodeId) => number | undefined;
  /** Whether a peer held the level when it was last connected. */
  readonly isHeldBy: (peer: NodeId) => boolean;
  readonly observer: Pick<ReplicaObserver, "notice">;
}

/**
 * Tracks the cluster's feature level (raft/state-machine/feature-levels.ts). The leader proposes a higher one once
 * every member, including learners, is connected and supports it. The raise to the oldest live level waits for no
 * member, because the cluster serves nothing before it, and members that lack that level are ignored anyway.
 */
export class ClusterLevel {
  /** The newest level that this node supports. */
  readonly newest: number;
  /** The lowest level at which this node serves. A simulated earlier version serves at its newest. */
  readonly #oldestLive: number;
  readonly #options: ClusterLevelOptions;
  /** The newest level that a member supports; undefined while it is disconnected. */
  readonly reportedBy: (peer: NodeId) => number | undefined;
  /** The raise that this leader proposed last. */
  #proposed: (Position & { readonly level: number }) | undefined;
  #announced: number;
  #isHoldAnnounced = false;

  constructor(options: ClusterLevelOptions) {
    this.#options = options;
    this.newest = options.newest ?? NEWEST_LEVEL;
    this.#oldestLive = Math.min(OLDEST_LIVE_LEVEL, this.newest);
    this.reportedBy = options.reportedBy;
    this.#announced = this.current;
    this.#announceHold();
  }

  /**
   * Logs once that this node holds the level. It waits for the first applied entry, because a joining node doesn't know
   * the level before.
   */
  #announceHold(): void {
    if (this.#isHoldAnnounced || !this.#options.isHeld()) return;
    const { level, index } = this.#options.applied();
    if (index === 0 || level < this.#oldestLive) return;
    this.#isHoldAnnounced = true;
    if (level >= this.newest) return;
    this.#options.observer.notice("info", explain("levelHeld"), { level });
  }

  /** The highest level that this node allows the cluster; undefined: no limit. */
  get heldAt(): number | undefined {
    return this.#options.isHeld() ? this.current : undefined;
  }

  /** The level as of the newest applied entry. */
  get current(): number {
    return this.#options.applied().level;
  }

  /** The level that a peer must support. */
  get required(): number {
    return Math.max(this.current, this.#oldestLive);
  }

  /** Why a node that has caught up doesn't serve at the cluster's level; NO_REASON if it does. */
  obstacle(core: RaftCore): Reason {
    const { current: level, required } = this;
    return level < required ? reasonFor("levelTooLow", { level, required, holders: this.#holders(core) }) : NO_REASON;
  }

  /** The members that are known to hold the level, including this node. */
  #holders({ id: self, configuration }: RaftCore): readonly NodeId[] {
    const { isHeld, isHeldBy } = this.#options;
    return configuration.members.map(({ id }) => id).filter((id) => (id === self ? isHeld() : isHeldBy(id)));
  }

  /** The encoded group that raises the level; undefined if no raise is due, or one is already pending. */
  raiseDue(core: RaftCore): { readonly level: number; readonly group: Uint8Array } | undefined {
    const { current } = this;
    if (current >= this.newest || this.#isRaisePending(core)) return undefined;
    // A new cluster ignores HOLD_LEVEL. Otherwise a node that joins or restarts before the first raise would keep it at
    // the first level.
    const isNew = current === FIRST_LEVEL && core.configuration.history?.startedEmpty === true && this.#isKnown(core);
    if (!isNew && this.#holders(core).length > 0) return undefined;
    // Use the lowest level among all peers that get entries. One whose level is unknown blocks the raise. That includes
    // a removed peer, for the moment in which it still gets entries.
    const supported = Math.min(this.newest, ...core.peers.map((peer) => this.reportedBy(peer) ?? FIRST_LEVEL));
    const level = Math.max(supported, this.#oldestLive);
    if (level <= current) return undefined;
    const payload = SessionCommand.encode({ body: { $case: "raiseLevel", value: { level } } }).finish();
    // The replica's own commands belong to no session, so their session and request numbers are 0.
    const commands = [{ request: 0, machine: SESSION_MACHINE_ID, payload }];
    return { level, group: Group.encode({ session: 0, lowWater: 0, commands }).finish() };
  }

  proposed(position: Position, level: number): void {
    this.#proposed = { ...position, level };
  }

  #isRaisePending({ term }: RaftCore): boolean {
    const proposed = this.#proposed;
    return proposed !== undefined && proposed.term === term && this.#options.applied().index < proposed.index;
  }

  /** Whether `current` is up to date. An earlier leader may have raised it, in an entry before this term's first. */
  #isKnown({ state: { role } }: RaftCore): boolean {
    return role.name === "leader" && this.#options.applied().index >= role.openingIndex;
  }

  /** Why a node that supports levels up to `known` can't join; undefined if it can. */
  checkJoin(core: RaftCore, known: number): LevelRejection | undefined {
    if (known >= this.newest) return undefined;
    const proposed = this.#isRaisePending(core) ? (this.#proposed?.level ?? 0) : 0;
    const level = Math.max(this.required, proposed);
    if (known < level)
      return { reason: `${levelTooOldMessage("The joining node", known, level)}.`, isTemporary: false };
    if (this.#isKnown(core)) return undefined;
    return { reason: "The leader does not know the cluster's feature level yet.", isTemporary: true };
  }

  /** Logs for the operator when an applied entry completes an upgrade. */
  applied(): void {
    this.#announceHold();
    const { current } = this;
    if (current === this.#announced) return;
    this.#announced = current;
    this.#options.observer.notice("info", `The cluster is now at feature level ${current}.`, { level: current });
  }
}
