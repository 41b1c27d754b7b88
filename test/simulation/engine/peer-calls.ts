import type { NodeId } from "../../../src/raft/core/types.js";
import { PeerCallFailure, type PeerCalls, type TransportEvents } from "../../../src/raft/transport/transport.js";
import type { Carrier } from "./carrier.js";
import type { EventQueue } from "./event-queue.js";

interface CallsOptions extends Carrier {
  readonly queue: EventQueue;
  listener(address: string): { readonly id: NodeId; readonly events: TransportEvents | undefined } | undefined;
}

/** The administrative calls in flight in the simulated network. */
export class SimulatedCalls {
  readonly #options: CallsOptions;
  /** The calls that have reached their node and wait for the reply. */
  readonly #waiting = new Set<{ readonly caller: NodeId; readonly called: NodeId; readonly lost: () => void }>();

  constructor(options: CallsOptions) {
    this.#options = options;
  }

  of(caller: NodeId): PeerCalls {
    return {
      changeMembers: (address, request, deadlineMs) =>
        this.#call({ caller, address, deadlineMs }, (events, done) => events.membersChangeRequested(request, done)),
      describe: (address, deadlineMs) =>
        this.#call({ caller, address, deadlineMs }, (events, done) => done(events.describeRequested())),
    };
  }

  /** Fails the waiting calls between the nodes that `isCut` selects. */
  cut(isCut: (caller: NodeId, called: NodeId) => boolean): void {
    for (const { caller, called, lost } of [...this.#waiting]) if (isCut(caller, called)) lost();
  }

  #call<Reply>(
    { caller, address, deadlineMs }: { readonly caller: NodeId; readonly address: string; readonly deadlineMs: number },
    ask: (events: TransportEvents, done: (reply: Reply) => void) => void,
  ): Promise<Reply> {
    const { carry, reaches, listener, queue } = this.#options;
    const target = listener(address);
    const called = target?.id ?? caller;
    return new Promise<Reply>((resolve, reject) => {
      const end = (): void => {
        deadline.cancel();
        this.#waiting.delete(waiting);
      };
      const fail = (kind: PeerCallFailure["kind"], reason: string): void => {
        end();
        reject(new PeerCallFailure(kind, `${address} ${reason}`));
      };
      const deadline = queue.after(deadlineMs, () => fail("unanswered", `did not respond within ${deadlineMs} ms`));
      const lost = (): void => carry(() => fail("unanswered", "disconnected before it responded"), called, caller);
      const waiting = { caller, called, lost };
      const replyArrives = (reply: Reply): void => {
        if (!reaches(called, caller)) {
          lost();
          return;
        }
        end();
        resolve(reply);
      };
      const requestArrives = (): void => {
        const events = listener(address) === target ? target?.events : undefined;
        if (events === undefined || !reaches(caller, called)) {
          fail("unreachable", "cannot be reached");
          return;
        }
        this.#waiting.add(waiting);
        ask(events, (reply) => carry(() => replyArrives(reply), called, caller));
      };
      carry(requestArrives, caller, called);
    });
  }
}
