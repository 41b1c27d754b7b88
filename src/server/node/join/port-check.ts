import { createServer } from "node:net";
import { listenFailure } from "../../../lib/errors.js";
import { listenAll } from "../../../lib/net/listen-all.js";
import { type Config, pluginPorts } from "../../config/config.js";
import { addressAt } from "../../config/parsers.js";
import { peerHost } from "../../config/peer-port.js";

/**
 * Checks that this node can listen on all its ports before it joins, so that the cluster doesn't gain an unreachable
 * member. The ports are released again, because neither grpc-js nor Fastify can adopt a listening socket. If another
 * process takes one meanwhile, this start fails after the node has joined, and the next start continues as that member.
 * @throws ListenFailure for gRPC and the peer port, the system's error for REST; each names the address
 */
export async function requirePorts(config: Config): Promise<void> {
  const { host, port, grpcPort, peerPort } = config;
  await tryPort(peerHost(config), peerPort).catch((error: Error) => {
    throw listenFailure("the peer port", addressAt(peerHost(config), peerPort), error);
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
  // A host name may resolve to several addresses, and `listenAll` tries each of them.
  await listenAll({ host, port, lookup: undefined, bind: tryAddress });
}

function tryAddress(host: string, port: number): Promise<number> {
  return new Promise((resolve, reject) => {
    const server = createServer((socket) => socket.destroy());
    server.once("error", reject);
    server.listen({ host, port, exclusive: true }, () => server.close(() => resolve(port)));
  });
}
