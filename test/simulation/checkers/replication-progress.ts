import type { RaftCore } from "../../../src/raft/core/raft.js";
import type { LogIndex, NodeId } from "../../../src/raft/core/types.js";
import type { DurableLog } from "./durable-log.js";
import type { Stores } from "./stores.js";
import type { ReportViolation } from "./violation.js";
import type { WatchedNode } from "./watched-node.js";

/** Checks that a leader's match indexes never decrease within its term, and are true of the peers' stores. */
export class ReplicationProgress {
  readonly #stores: Stores;
  readonly #report: ReportViolation;
  /** matchIndex as it was last, by what the leader keeps of one peer in one term, for as long as that is a member. */
  readonly #matches = new WeakMap<object, LogIndex>();
  /** Which store a peer that departs was. */
  readonly #storeIds = new WeakMap<object, string>();

  constructor(stores: Stores, report: ReportViolation) {
    this.#stores = stores;
    this.#report = report;
  }

  /** After a step of the node. */
  check({ id, core }: WatchedNode): void {
    const role = core?.state.role;
    if (core === undefined || role?.name !== "leader") return;
    for (const [peer, progress] of role.progress) {
      const { matchIndex } = progress;
      const before = this.#matches.get(progress) ?? 0;
      if (matchIndex === before && this.#storeIds.has(progress)) continue;
      this.#matches.set(progress, matchIndex);
      if (matchIndex < before) {
        this.#report(
          "monotonic matchIndex",
          `leader n${id} lowered n${peer}'s matchIndex from ${before} to ${matchIndex}`,
        );
      }
      this.#checkTruth(id, core, { peer, progress, matchIndex });
    }
  }

  #checkTruth(
    id: NodeId,
    core: RaftCore,
    { peer, progress, matchIndex }: { peer: NodeId; progress: object; matchIndex: LogIndex },
  ): void {
    const known = core.configuration.members.find((member) => member.id === peer)?.storeId;
    if (known !== undefined) this.#storeIds.set(progress, known);
    const storeId = this.#storeIds.get(progress);
    if (storeId === undefined || matchIndex === 0) return;
    const durable = this.#stores.of({ storeId });
    const term = core.termAt(matchIndex);
    const explains = (log: DurableLog) =>
      // It was true when the peer said so: in a later term another leader may have truncated it since.
      log.hardState.term > core.state.term ||
      // Below its own base the leader cannot tell the term any more: it has committed.
      (term === undefined ? log.lastIndex >= matchIndex : log.holds({ index: matchIndex, term }));
    if (durable?.once(explains) === true) return;
    const text =
      `leader n${id} believes that n${peer} has entry ${matchIndex} of term ` +
      `${term}, but that disk has term ${durable?.termAt(matchIndex)}`;
    this.#report("matchIndex is true", text);
  }
}
