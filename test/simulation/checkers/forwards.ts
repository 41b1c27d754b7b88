import type { NodeId } from "../../../src/raft/core/types.js";
import type { PeerMessage } from "../../../src/raft/transport/transport.js";
import type { ReportViolation } from "./violation.js";
import type { WatchedNode } from "./watched-node.js";

/**
 * A node forwards what its own callers asked for, and nothing else: two that pass forwards on, each taking the other for
 * the leader, would send them around for ever. Groups carry the session of the store that packed them,
 * so equal bytes are the same group.
 */
export class Forwards {
  readonly #report: ReportViolation;
  /** Who sent the group first. */
  readonly #origins = new Map<string, NodeId>();

  constructor(report: ReportViolation) {
    this.#report = report;
  }

  /** The message leaves the node now. */
  check({ id }: WatchedNode, message: PeerMessage): void {
    if (message.type !== "forward") return;
    const { buffer, byteOffset, byteLength } = message.group;
    const group = Buffer.from(buffer, byteOffset, byteLength).toString("latin1");
    const origin = this.#origins.get(group);
    if (origin === undefined) this.#origins.set(group, id);
    else if (origin !== id) {
      this.#report("forwarded once", `n${id} passes on forward #${message.forwardId}, which n${origin} has sent`);
    }
  }
}
