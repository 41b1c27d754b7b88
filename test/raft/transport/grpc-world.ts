import { PeerClient } from "../../../src/raft/transport/grpc/client.js";
import { type PeerSecurity, PLAIN_PEERS } from "../../../src/raft/transport/grpc/tls.js";
import { GrpcTransport, type GrpcTransportOptions } from "../../../src/raft/transport/grpc/transport.js";
import type { TestNetwork } from "./transport-contract.js";
import type { Site, Witness } from "./witness.js";

export interface GrpcSite extends Site {
  readonly transport: GrpcTransport;
  readonly notices: string[];
}

/** Runs gRPC transports on loopback. Each node gets a free port, and keeps it when it restarts. */
export class GrpcWorld implements TestNetwork {
  readonly calls: PeerClient;
  readonly #sites: GrpcSite[] = [];
  readonly #ports = new Map<number, number>();
  readonly #securityOf: (id: number) => PeerSecurity;

  /** @param securityOf returns a node's TLS settings; by default, no node uses TLS */
  constructor(securityOf: (id: number) => PeerSecurity = () => PLAIN_PEERS) {
    this.#securityOf = securityOf;
    this.calls = new PeerClient(securityOf(1));
  }

  async start(id: number, witness: Witness, options: Partial<GrpcTransportOptions> = {}): Promise<GrpcSite> {
    const notices: string[] = [];
    const transport = new GrpcTransport({
      nodeId: id,
      storeId: `store ${id}`,
      host: "127.0.0.1",
      port: this.#ports.get(id) ?? 0,
      wall: () => Date.now(),
      random: () => 0.5,
      security: this.#securityOf(id),
      notice: (_level, message, { reason }) => notices.push(`${message}: ${String(reason)}`),
      ...options,
    });
    await transport.start(witness);
    this.#ports.set(id, transport.port);
    const site = { id, address: `127.0.0.1:${transport.port}`, transport, witness, notices };
    this.#sites.push(site);
    return site;
  }

  async end(): Promise<void> {
    for (const { transport } of this.#sites) await transport.stop();
  }
}

export function worldOf(t: { teardown: (end: () => Promise<void>) => void }): GrpcWorld {
  const world = new GrpcWorld();
  t.teardown(() => world.end());
  return world;
}
