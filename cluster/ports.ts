import { createServer, type Server } from "node:net";
import { LaunchError, PortTaken } from "./launch-error.js";

/** Where one node listens. */
export interface NodePorts {
  readonly rest: number;
  readonly grpc: number;
  readonly peer: number;
}

const portNames = { rest: "REST", grpc: "gRPC", peer: "peers" } as const satisfies Record<keyof NodePorts, string>;

/** The documented ports of node `id` in a local cluster, shifted by `offset`. */
export function localPorts(id: number, offset = 0): NodePorts {
  return { rest: 8079 + id + offset, grpc: 9089 + id + offset, peer: 7069 + id + offset };
}

/** The ports of the old inventory system's central service and its metrics. */
export function inventoryPorts(offset: number): { readonly stock: number; readonly metrics: number } {
  return { stock: 8081 + offset, metrics: 9080 + offset };
}

/** The old inventory system's ports for a store and its page. `place` starts at 1. */
export function storePorts(place: number, offset: number): { readonly store: number; readonly page: number } {
  return { store: 8082 + place + offset, page: 3009 + place + offset };
}

/** How far the nodes' ports move up to keep those of stock and stores free. */
export const NODES_MOVE_BY = 100;

export function listen(port: number, host: string): Promise<Server> {
  return new Promise((resolve, reject) => {
    const server = createServer();
    server.once("error", reject);
    server.listen({ port, host, exclusive: true }, () => resolve(server));
  });
}

function close(server: Server): Promise<void> {
  return new Promise((resolve, reject) => {
    server.close((error) => (error === undefined ? resolve() : reject(error)));
  });
}

/** Why the port can't be listened on now; undefined if it is free. */
export async function whyPortIsTaken(port: number, host: string): Promise<string | undefined> {
  try {
    await close(await listen(port, host));
    return undefined;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code ?? String(error);
  }
}

/** @param what needs the port @throws LaunchError, or PortTaken if another process listens there */
export async function requireFreePort(port: number, what: string, host: string): Promise<void> {
  const reason = await whyPortIsTaken(port, host);
  if (reason === undefined) return;
  if (reason === "EADDRINUSE") throw new PortTaken(`port ${port}, for ${what}, is in use already`);
  throw new LaunchError(`port ${port}, for ${what}, cannot be used (${reason})`);
}

/** @throws LaunchError naming the first port in use, and the node that wants it */
export async function requireFreePorts(
  ids: readonly number[],
  ports: (id: number) => NodePorts,
  host: string,
): Promise<void> {
  for (const id of ids) {
    for (const [name, port] of Object.entries(ports(id))) {
      await requireFreePort(port, `${portNames[name as keyof NodePorts]} of node ${id}`, host);
    }
  }
}
