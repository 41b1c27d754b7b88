import { createServer, type Server } from "node:net";
import { isBlockedPort } from "../../../lib/net/blocked-ports.js";
import { LaunchError, PortTaken } from "./errors.js";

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

/** The old inventory system's ports for a store and its page. `index` starts at 1. */
export function storePorts(index: number, offset: number): { readonly store: number; readonly page: number } {
  return { store: 8082 + index + offset, page: 3009 + index + offset };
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

/** @param ports the HTTP ports that are needed @returns why one of them can't be used; undefined if all can */
export function whyPortIsBlocked(ports: readonly number[]): string | undefined {
  const port = ports.find(isBlockedPort);
  return port === undefined ? undefined : `fetch and browsers block port ${port}`;
}

/** @param what needs the port @throws LaunchError, or PortTaken if another process listens there */
export async function requireFreePort(port: number, what: string, host: string): Promise<void> {
  const reason = await whyPortIsTaken(port, host);
  if (reason === undefined) return;
  if (reason === "EADDRINUSE") throw new PortTaken(`port ${port} (${what}) is already in use`);
  throw new LaunchError(`cannot listen on port ${port} (${what}): ${reason}`);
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

/** The variables that open more ports on a node. */
export const SERVICE_PORTS = [
  "INVENTORY_PORT",
  "INVENTORY_METRICS_PORT",
  "USERS_PORT",
  "ORDERS_PORT",
  "AUDIT_LOGS_PORT",
] as const;
type Variable = (typeof SERVICE_PORTS)[number];

/** More nodes than a local cluster ever has. */
const NODES_MAX = 50;

/**
 * Assigns each node its own ports for the variables in SERVICE_PORTS. With ORDERS_PORT=4000, node 1 gets 4000 and node
 * 2 gets 4001. If USERS_PORT=4001 is set too, the step between nodes grows to 2, so that no ports collide.
 */
export class ServicePorts {
  /** Node 1's port for each variable that is set. */
  readonly #first: readonly (readonly [Variable, number])[];
  /** Values that are 0 or invalid, passed on for the nodes to handle. */
  readonly #others: NodeJS.ProcessEnv;
  readonly #step: number;

  /** @param offset added to every port */
  constructor(env: NodeJS.ProcessEnv, offset: number) {
    const given = SERVICE_PORTS.filter((variable) => (env[variable] ?? "") !== "");
    const valid = given.filter((variable) => /^[1-9]\d{0,4}$/.test(env[variable] ?? ""));
    this.#first = valid.map((variable) => [variable, Number(env[variable]) + offset]);
    this.#others = Object.fromEntries(
      given.filter((variable) => !valid.includes(variable)).map((variable) => [variable, env[variable]]),
    );
    this.#step = stepBetween(this.#first.map(([, port]) => port));
  }

  /** @param id the node's id */
  of(id: number): readonly (readonly [Variable, number])[] {
    return this.#first.map(([variable, port]) => [variable, port + (id - 1) * this.#step]);
  }

  /** The node's ports, for the start banner. */
  description(id: number): string {
    return this.of(id)
      .map(([variable, port]) => `   ${variable} ${port}`)
      .join("");
  }

  /** For the node's environment. */
  variables(id: number): NodeJS.ProcessEnv {
    return { ...this.#others, ...Object.fromEntries(this.of(id).map(([variable, port]) => [variable, String(port)])) };
  }

  /** @throws LaunchError naming the first port that is in use or planned for another node */
  async require(ids: readonly number[], ports: (id: number) => NodePorts, host: string): Promise<void> {
    const taken = new Map(ids.flatMap((id) => Object.values(ports(id)).map((port) => [port, id] as const)));
    for (const id of ids) {
      for (const [variable, port] of this.of(id)) {
        const owner = taken.get(port);
        if (owner !== undefined) {
          throw new LaunchError(
            `port ${port} (${variable} of node ${id}) is already assigned to node ${owner}: choose another`,
          );
        }
        await requireFreePort(port, `${variable} of node ${id}`, host);
      }
    }
  }
}

/** The smallest step between nodes at which no two ports collide. */
function stepBetween(ports: readonly number[]): number {
  const distances = ports.flatMap((port) => ports.map((other) => Math.abs(port - other)).filter((apart) => apart > 0));
  const collides = (step: number) => distances.some((apart) => apart % step === 0 && apart / step < NODES_MAX);
  let step = 1;
  while (collides(step)) step++;
  return step;
}
