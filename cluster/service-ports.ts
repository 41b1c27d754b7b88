import { LaunchError } from "./launch-error.js";
import { type NodePorts, requireFreePort } from "./ports.js";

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
 * Spreads the ports that the environment names over the nodes: the first node takes them, and the others the next ones,
 * as with REST. If the named ports are adjacent, the step between nodes grows so that none collide.
 */
export class ServicePorts {
  readonly #first: readonly (readonly [Variable, number])[];
  /** Values that are 0 or invalid, passed on for the nodes to handle. */
  readonly #others: NodeJS.ProcessEnv;
  readonly #step: number;

  /** @param offset added to every port */
  constructor(env: NodeJS.ProcessEnv, offset: number) {
    const given = SERVICE_PORTS.filter((variable) => (env[variable] ?? "") !== "");
    const named = given.filter((variable) => /^[1-9]\d{0,4}$/.test(env[variable] ?? ""));
    this.#first = named.map((variable) => [variable, Number(env[variable]) + offset]);
    this.#others = Object.fromEntries(
      given.filter((variable) => !named.includes(variable)).map((variable) => [variable, env[variable]]),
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
            `port ${port}, for ${variable} of node ${id}, is one of node ${owner}'s own: choose another`,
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
  const meets = (step: number) => distances.some((apart) => apart % step === 0 && apart / step < NODES_MAX);
  let step = 1;
  while (meets(step)) step++;
  return step;
}
