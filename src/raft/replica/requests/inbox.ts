import type { NodeId } from "../../core/types.js";
import { LIMITS } from "../options.js";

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

  get isEmpty(): boolean {
    return this.#groups.length === 0;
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
   * Keeps only a node's newest registration. Nodes repeat theirs until it is answered and each takes its own entry, so
   * on a slow disk duplicates would delay everything else.
   */
  #replaceRegistration(group: ForwardedGroup): boolean {
    const place = this.#groups.findIndex(({ registersSession, from }) => registersSession && from === group.from);
    if (place === -1) return false;
    this.#groups[place] = group;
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

  /** Takes everything, for a leader that leads no more: none of it was proposed. */
  takeAll(): ForwardedGroup[] {
    this.#commandCount = 0;
    return this.#groups.splice(0);
  }
}
