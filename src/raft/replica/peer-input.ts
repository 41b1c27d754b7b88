import type { RaftCore } from "../core/raft.js";
import type { NodeId } from "../core/types.js";
import type { Hello, PeerMessage, Transport, TransportEvents } from "../transport/transport.js";
import type { SkewGuard } from "./leadership/skew-guard.js";
import type { Lifecycle } from "./lifecycle.js";
import type { Membership } from "./membership/membership.js";
import type { Clock } from "./ports.js";
import type { Dispatcher } from "./requests/dispatcher.js";
import type { StatusExchange } from "./status/exchange.js";
import type { NodeStatus } from "./status/node-status.js";
import type { PeerStatuses } from "./status/peer-status.js";

interface PeerInputOptions {
  readonly life: Lifecycle;
  readonly membership: Membership;
  readonly peers: PeerStatuses;
  readonly statuses: StatusExchange;
  readonly dispatch: Dispatcher;
  readonly skew: SkewGuard;
  readonly transport: Transport;
  readonly clock: Clock;
  readonly nodeStatus: NodeStatus;
  /** A new stream to the leader is up. */
  readonly leaderIsBack: (leader: NodeId) => void;
  readonly wake: () => void;
}

/** Input from the peers: fed to the core or queued at once, its effects carried out in the turn that follows. */
export class PeerInput {
  readonly #options: PeerInputOptions;

  constructor(options: PeerInputOptions) {
    this.#options = options;
  }

  get events(): Pick<TransportEvents, "connected" | "disconnected" | "received"> {
    return {
      received: (from, messages, clock) => this.#received(from, messages, clock),
      connected: (peer) => this.#connected(peer),
      disconnected: (peer) => this.#disconnected(peer),
    };
  }

  #connected(peer: NodeId): void {
    this.#options.peers.connected(peer);
    if (!this.#options.life.isStopped) this.#options.life.guarded(() => this.#greet(peer));
  }

  #greet(peer: NodeId): void {
    this.#options.transport.send(peer, [this.#options.membership.hello()]);
    const { core } = this.#options.membership;
    if (core === undefined) return;
    core.streamReplaced(peer, this.#options.clock.monotonic());
    this.#options.statuses.sendTo(peer, core, this.#options.nodeStatus.selfReport());
    // Messages in flight on the previous stream may be lost.
    if (peer === core.leader) this.#options.leaderIsBack(peer);
  }

  #disconnected(peer: NodeId): void {
    this.#options.peers.disconnected(peer);
    this.#options.membership.disconnected(peer);
    if (this.#options.life.isStopped) return;
    this.#options.life.guarded(() =>
      this.#options.membership.core?.peerUnreachable(peer, this.#options.clock.monotonic()),
    );
    this.#options.wake();
  }

  #received(from: NodeId, messages: readonly PeerMessage[], clock: number): void {
    if (!this.#options.life.isStopped) this.#options.life.guarded(() => this.#hear(from, messages, clock));
  }

  #hear(from: NodeId, messages: readonly PeerMessage[], clock: number): void {
    const now = this.#options.clock.monotonic();
    this.#options.skew.heard(from, now, clock);
    let isNews = false;
    for (const message of messages) {
      if (this.#options.life.isStopped) return;
      const { core } = this.#options.membership;
      if (message.type === "hello") {
        this.#options.membership.received(from, message);
        isNews = true;
      } else if (core !== undefined && this.#options.membership.admits(from, message.type)) {
        isNews = this.#receive(core, from, message, now) || isNews;
      }
    }
    if (isNews) this.#options.wake();
  }

  /** @returns whether a turn may have something to do */
  #receive(core: RaftCore, from: NodeId, message: Exclude<PeerMessage, Hello>, now: number): boolean {
    switch (message.type) {
      case "status": {
        const lost = this.#options.statuses.heard(from, message, core);
        if (lost !== undefined) this.#options.life.fail(lost);
        return false;
      }
      case "forward":
        this.#options.dispatch.receiveForward(core, from, message);
        return true;
      case "forwardRejected":
        this.#options.dispatch.receiveRejection(message, now);
        return true;
      default:
        return core.receive(message, now);
    }
  }
}
