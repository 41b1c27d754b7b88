import { join } from "node:path";
import { ownProcessors, workerCountFor } from "../src/node/config/worker-count.js";
import { foundersOf } from "./founding.js";
import { foreignEnvironment } from "./node-process.js";
import type { LocalClusterOptions } from "./options.js";

/** The address that all listeners of a local cluster bind to. */
export const host = "127.0.0.1";

/** The launcher's options that a node's configuration depends on. */
export type Surroundings = Pick<LocalClusterOptions, "nodes" | "dataDir" | "ports" | "env">;

export function findDataDir(dataDir: string, id: number): string {
  return join(dataDir, `node-${id}`);
}

/** host:port of the node's peer listener. */
export function peerAddress(id: number, ports: LocalClusterOptions["ports"]): string {
  return `${host}:${ports(id).peer}`;
}

/**
 * The whole environment of a node's process.
 * @param contacts the JOIN addresses of a node that joined; undefined for a founder
 */
export function nodeEnvironment(
  id: number,
  { nodes, dataDir, ports, env }: Surroundings,
  contacts: readonly number[] | undefined,
): NodeJS.ProcessEnv {
  const { rest, grpc, peer } = ports(id);
  const introduction =
    contacts === undefined
      ? {
          PEERS: foundersOf(nodes)
            .map((founder) => `${founder}=${peerAddress(founder, ports)}`)
            .join(","),
        }
      : { JOIN: contacts.map((contact) => peerAddress(contact, ports)).join(",") };
  return {
    ...foreignEnvironment(),
    NODE_ID: String(id),
    HOST: host,
    PORT: String(rest),
    GRPC_PORT: String(grpc),
    PEER_PORT: String(peer),
    ...introduction,
    // The nodes share this machine's processors, unless the user sets a count for all of them.
    FRONT_PROCESSES: process.env["FRONT_PROCESSES"] ?? String(workerCountFor(ownProcessors() / nodes)),
    DATA_DIR: findDataDir(dataDir, id),
    ...(typeof env === "function" ? env(id) : env),
  };
}
