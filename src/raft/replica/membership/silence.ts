import type { RaftCore } from "../../core/raft.js";
import type { Member, NodeId } from "../../core/types.js";
import { LIMITS } from "../options.js";

/** A longer gap between two checks means that this process was stalled, which explains everyone's silence. */
const STALL_MS = 3 * LIMITS.idleHousekeepingMs;

/**
 * Measures how long the leader has had no stream to each member's store. The count starts over with each term in office
 * and after a stall, so a leader never blames a member for its own absence.
 */
export class MemberSilence {
  /** The store id of the member at the other end of a stream; undefined if there is none, or it holds another store. */
  readonly #connectedStore: (peer: NodeId) => string | undefined;
  /** By store id, in monotonic ms. */
  #heardAt = new Map<string, number>();
  #checkedAt = Number.NEGATIVE_INFINITY;

  constructor(connectedStore: (peer: NodeId) => string | undefined) {
    this.#connectedStore = connectedStore;
  }

  /** Called periodically. */
  check(core: RaftCore, now: number): void {
    const isCounting = core.roleName === "leader" && now - this.#checkedAt < STALL_MS;
    const heardAt = ({ id, storeId }: Member) =>
      !isCounting || id === core.id || this.#connectedStore(id) === storeId ? now : (this.#heardAt.get(storeId) ?? now);
    this.#heardAt = new Map(core.configuration.members.map((member) => [member.storeId, heardAt(member)]));
    this.#checkedAt = now;
  }

  /** Records a hello. Two processes with one id take the stream from each other, so a check alone could miss the member. */
  heard(storeId: string): void {
    this.#heardAt.delete(storeId);
  }

  /** The member's silence up to the last check, in ms. */
  durationMs({ storeId }: Member): number {
    return this.#checkedAt - (this.#heardAt.get(storeId) ?? this.#checkedAt);
  }
}
