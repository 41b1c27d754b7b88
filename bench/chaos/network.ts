import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Server, type Socket } from "node:net";
import { type LinkState, Relay, type Route } from "./relay.js";
import { type LinkShape, Wire } from "./wire.js";

/** Returns the state of the link that carries data from one node to another. */
export type Topology = (from: number, to: number) => LinkState;

/** Returns the node that opened a connection, given data that it sent; undefined if this data doesn't say. */
export type Identify = (data: Buffer) => number | undefined;

const HOST = "127.0.0.1";

/** TCP proxies between the nodes, with a state and a shape for each direction of each link. */
export class Network {
  readonly #servers: Server[] = [];
  readonly #relays = new Set<Relay>();
  readonly #wires = new Map<string, Wire>();
  #shapes: (from: number, to: number) => LinkShape = () => ({});
  #topology: Topology = () => "open";
  #isBypassed = false;
  /** The nodes that have opened or accepted a connection through a proxy. */
  readonly connectedNodes = new Set<number>();

  /** Makes `proxy` return the node's own port, for measurements that the proxies' work would distort. */
  bypass(): void {
    this.#isBypassed = true;
  }

  /** Opens a proxy for the peer port of node `to`. @returns the proxy's port */
  async proxy(to: number, port: number, identify: Identify): Promise<number> {
    if (this.#isBypassed) return port;
    const server = createServer({ allowHalfOpen: true, noDelay: true }, (caller) => {
      const callee = connect({ port, host: HOST, allowHalfOpen: true, noDelay: true });
      let from: number | undefined;
      const inspect = (data: Buffer) => {
        from ??= identify(data);
        if (from !== undefined) this.connectedNodes.add(from).add(to);
      };
      // Until its caller is known, a connection is treated as the node's link to itself.
      this.#forward(caller, callee, { ...this.#route(() => [from ?? to, to]), inspect });
      this.#forward(
        callee,
        caller,
        this.#route(() => [to, from ?? to]),
      );
    });
    this.#servers.push(server);
    await once(server.listen(0, HOST), "listening");
    return (server.address() as AddressInfo).port;
  }

  /** Applies to existing connections and to new ones. */
  set(topology: Topology): void {
    this.#topology = topology;
    for (const relay of this.#relays) relay.wake();
  }

  /** Gives the links a round trip and a bandwidth. It applies to all data that isn't on its way yet. */
  shape(shapes: (from: number, to: number) => LinkShape): void {
    this.#shapes = shapes;
  }

  /** How many bytes from one node have arrived at another, over all their connections. */
  bytes(from: number, to: number): number {
    return this.#wire(from, to).bytes;
  }

  async close(): Promise<void> {
    const closed = this.#servers.map((server) => once(server.close(), "close"));
    this.set(() => "cut");
    await Promise.all(closed);
  }

  #wire(from: number, to: number): Wire {
    const key = `${from}>${to}`;
    const wire = this.#wires.get(key) ?? new Wire(() => (from === to ? {} : this.#shapes(from, to)));
    this.#wires.set(key, wire);
    return wire;
  }

  #route(ends: () => [from: number, to: number]): Route {
    return { state: () => this.#topology(...ends()), wire: () => this.#wire(...ends()) };
  }

  #forward(source: Socket, sink: Socket, route: Route): void {
    const relay = new Relay(source, sink, route);
    this.#relays.add(relay);
    sink.on("close", () => this.#relays.delete(relay));
  }
}
