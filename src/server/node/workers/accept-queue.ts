import { subscribe, unsubscribe } from "node:diagnostics_channel";
import { EventEmitter } from "node:events";
import type { Server } from "node:net";
import type { ConnectionLimit } from "../../../lib/net/connection-limit.js";

/** The diagnostics channel on which Node announces every server that has bound its port. */
const SERVER_BOUND = "tracing:net.server.listen:asyncEnd";

/** Node's internal TCP handle, of a listener or a connection. */
interface Handle {
  onconnection(status: number, accepted?: Handle): void;
  close(): void;
}

/**
 * Limits the connections that wait for a worker. node:cluster accepts them in the node's own process, and queues them
 * without a limit, each with a file descriptor. It has no API for that queue, so this wraps its listener's handle.
 * With SCHED_NONE there would be no queue, but the system spreads connections unevenly over the workers.
 * @param limitAt returns the limit for a port that the workers listen on
 * @returns a function that stops looking for new listeners
 */
export function limitAcceptQueues(limitAt: (port: number) => ConnectionLimit): () => void {
  const onBound = (message: unknown): void => {
    const { server } = message as { readonly server: Server & { readonly _handle?: Handle | null } };
    const [listener, address] = [server._handle, server.address()];
    if (!listener || address === null || typeof address === "string") return;
    server.once("listening", () => {
      // Only node:cluster takes the handle away from its server.
      if (server._handle === null) limitQueue(listener, limitAt(address.port));
    });
  };
  subscribe(SERVER_BOUND, onBound);
  return () => unsubscribe(SERVER_BOUND, onBound);
}

function limitQueue(listener: Handle, limit: ConnectionLimit): void {
  const enqueue = listener.onconnection.bind(listener);
  listener.onconnection = (status, accepted) => {
    if (accepted === undefined || limit.admits(new QueuedConnection(accepted))) enqueue(status, accepted);
  };
}

/** node:cluster closes its copy of a connection once a worker has taken it. */
class QueuedConnection extends EventEmitter {
  readonly destroy: () => void;

  constructor(handle: Handle) {
    super();
    const close = handle.close.bind(handle);
    this.destroy = () => {
      close();
      this.emit("close");
    };
    handle.close = this.destroy;
  }
}
