import { createServer } from "node:net";
import { listenFailure } from "../../lib/errors.js";
import { bindEverywhere } from "../../lib/net/listen-all.js";
import { type Config, pluginPorts } from "../config/config.js";
import { addressAt } from "../config/parsers.js";

/**
 * Whether this node could listen on all its ports now, in the words of the listeners themselves. A node asks before it
 * asks to be let in: otherwise the cluster would count a member that it can never reach. The ports are tried and let go
 * rather than held: neither grpc-js nor fastify takes over a socket that listens already, and what is left open is the
 * moment in which another process takes a port meanwhile, after which a new start is the same member.
 *
 * @throws ListenFailure for gRPC and the peer port, the system's own error for REST; each names the address
 */
export async function requirePorts(config: Config): Promise<void> {
  const { host, port, grpcPort, peerPort } = config;
  await tryPort(host, peerPort).catch((error: Error) => {
    throw listenFailure("the peer port", addressAt(host, peerPort), error);
  });
  await tryPort(host, port);
  for (const other of Object.values(pluginPorts(config))) {
    if (other !== undefined) await tryPort(host, other);
  }
  await tryPort(host, grpcPort).catch((error: Error) => {
    throw listenFailure("gRPC", addressAt(host, grpcPort), error);
  });
}

async function tryPort(host: string, port: number): Promise<void> {
  await bindEverywhere({ host, port, lookup: undefined, bind: tryAddress });
}

function tryAddress(host: string, port: number): Promise<number> {
  return new Promise((resolve, reject) => {
    const server = createServer((socket) => socket.destroy());
    server.once("error", reject);
    server.listen({ host, port, exclusive: true }, () => server.close(() => resolve(port)));
  });
}
