import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Server, type Socket } from "node:net";
import { SLOW_LINK_MS } from "./schedule.js";

/** Held data arrives late, as with TCP over a network that comes back. A cut resets old and new connections. */
export type LinkState = "open" | "held" | "slow" | "cut";

/** Returns the state of the link that carries data from one node to another. */
export type Topology = (from: number, to: number) => LinkState;

/** Returns the node that opened a connection, given data that it sent; undefined if this data doesn't say. */
export type Identify = (data: Buffer) => number | undefined;

const HOST = "127.0.0.1";

/** TCP proxies between the nodes, with a state for each direction of each link. */
export class Network {
  readonly #servers: Server[] = [];
  /** For each direction of each connection, the function that forwards what the topology allows. */
  readonly #pumps = new Set<() => void>();
  #topology: Topology = () => "open";
  /** The nodes that have opened or accepted a connection through a proxy. */
  readonly connectedNodes = new Set<number>();

  /** Opens a proxy for the peer port of node `to`. @returns the proxy's port */
  async proxy(to: number, port: number, identify: Identify): Promise<number> {
    const server = createServer({ allowHalfOpen: true, noDelay: true }, (caller) => {
      const callee = connect({ port, host: HOST, allowHalfOpen: true, noDelay: true });
      let from: number | undefined;
      const inspect = (data: Buffer) => {
        from ??= identify(data);
        if (from !== undefined) this.connectedNodes.add(from).add(to);
      };
      // Until its caller is known, a connection is treated as the node's link to itself.
      this.#forward(caller, callee, () => this.#topology(from ?? to, to), inspect);
      this.#forward(callee, caller, () => this.#topology(to, from ?? to));
    });
    this.#servers.push(server);
    await once(server.listen(0, HOST), "listening");
    return (server.address() as AddressInfo).port;
  }

  /** Applies to existing connections and to new ones. */
  set(topology: Topology): void {
    this.#topology = topology;
    for (const pump of this.#pumps) pump();
  }

  async close(): Promise<void> {
    const closed = this.#servers.map((server) => once(server.close(), "close"));
    this.set(() => "cut");
    await Promise.all(closed);
  }

  #forward(source: Socket, sink: Socket, state: () => LinkState, inspect?: (data: Buffer) => void): void {
    let waiting: Buffer | null = null;
    let isDelayed = false;
    const reset = () => {
      source.destroy();
      sink.destroy();
    };
    const pump = (isDue = false): void => {
      waiting ??= source.read() as Buffer | null;
      if (waiting !== null) inspect?.(waiting);
      if (state() === "cut") reset();
      if (sink.destroyed || isDelayed || state() === "held" || sink.writableNeedDrain) return;
      if (waiting === null) {
        if (source.readableEnded) sink.end();
      } else if (state() === "slow" && !isDue) {
        isDelayed = true;
        setTimeout(() => {
          isDelayed = false;
          pump(true);
        }, SLOW_LINK_MS);
      } else {
        sink.write(waiting);
        waiting = null;
        pump(isDue);
      }
    };
    const wake = () => pump();
    this.#pumps.add(wake);
    source.on("readable", wake).on("end", wake);
    source.on("error", reset);
    sink.on("drain", wake).on("close", () => this.#pumps.delete(wake));
  }
}
