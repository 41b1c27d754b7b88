import type { Socket } from "node:net";
import { createSecureContext, type PeerCertificate, type SecureContext } from "node:tls";
import { type ChannelOptions, Client, credentials } from "@grpc/grpc-js";
import type { CertificateSource } from "../../../lib/tls/certificate-watcher.js";
import { type Certificates, readCertificates } from "../../../lib/tls/certificates.js";
import { holderOf, isNodes, nodeName } from "../../../lib/tls/node-names.js";
import { SecurePort } from "../../../lib/tls/tls-acceptor.js";
import type { NodeId } from "../../core/types.js";

/** How nodes reach each other, and who gets in. */
export interface PeerSecurity {
  /**
   * A channel that nothing has been sent over yet.
   * @param address host:port
   * @param peer who must answer there; undefined: any node of the cluster
   */
  open(address: string, options: ChannelOptions, peer?: NodeId): Client;
  /** What became of such a channel: whether it came up. */
  tried(address: string, isUp: boolean): void;
  /** Makes connections secure before they are handed on; undefined: they are plain. */
  port(handOn: (socket: Socket) => void): SecurePort | undefined;
  /** Called when the set of trusted authorities changes. */
  onAuthorities(listener: () => void): void;
}

/** No TLS: peers aren't authenticated. */
export const PLAIN_PEERS: PeerSecurity = {
  open: (address, options) => new Client(`dns:${address}`, credentials.createInsecure(), options),
  tried: () => undefined,
  port: () => undefined,
  onAuthorities: () => undefined,
};

const MIN_VERSION = "TLSv1.3";
/** The server name to request when the peer's id isn't known yet. */
const ANY_NODE = "node.folio";

/** Both sides show a certificate of this cluster's authority that names them. */
export class SecurePeers implements PeerSecurity {
  readonly #certificates: CertificateSource;
  readonly #isChangingOver: boolean;
  /** Who answered without TLS last, while the cluster changes over. */
  readonly #plain = new Set<string>();
  #context: SecureContext;

  /** @param options.isChangingOver nodes without TLS are spoken to, and heard, as well */
  constructor(options: { readonly certificates: CertificateSource; readonly isChangingOver: boolean }) {
    this.#certificates = options.certificates;
    this.#isChangingOver = options.isChangingOver;
    this.#context = contextOf(options.certificates.current);
    options.certificates.onChange((current) => {
      this.#context = contextOf(current);
    });
  }

  open(address: string, options: ChannelOptions, peer?: NodeId): Client {
    if (this.#plain.has(address)) return PLAIN_PEERS.open(address, options);
    const security = credentials.createFromSecureContext(this.#context, {
      checkServerIdentity: (_host, certificate) => strangerAt(address, peer, certificate),
    });
    // Nodes are known by their ids: their addresses change, and stand in no certificate.
    const name = { "grpc.ssl_target_name_override": peer === undefined ? ANY_NODE : nodeName(peer) };
    return new Client(`dns:${address}`, security, { ...options, ...name });
  }

  /** After a failed attempt, the next one switches between TLS and plain text. */
  tried(address: string, isUp: boolean): void {
    if (isUp || !this.#isChangingOver) return;
    if (!this.#plain.delete(address)) this.#plain.add(address);
  }

  port(handOn: (socket: Socket) => void): SecurePort {
    return new SecurePort(
      {
        certificates: this.#certificates,
        protocol: "h2",
        minVersion: MIN_VERSION,
        admits: (socket) => holderOf(socket.getPeerCertificate()) !== undefined,
        isPlainTaken: this.#isChangingOver,
      },
      handOn,
    );
  }

  onAuthorities(listener: () => void): void {
    this.#certificates.onChange((current, before) => {
      if (current.ca !== before.ca) listener();
    });
  }
}

/**
 * For a command that asks nodes and ends.
 * @param folder as in PEER_TLS_DIR; undefined or empty: they speak without TLS
 * @throws CertificateFault
 */
export async function peersOf(folder: string | undefined): Promise<PeerSecurity> {
  if (folder === undefined || folder === "") return PLAIN_PEERS;
  const current = await readCertificates(folder);
  return new SecurePeers({ certificates: { current, onChange: () => undefined }, isChangingOver: false });
}

function contextOf({ cert, key, ca }: Certificates): SecureContext {
  return createSecureContext({ cert, key, ca, minVersion: MIN_VERSION });
}

function strangerAt(address: string, peer: NodeId | undefined, certificate: PeerCertificate): Error | undefined {
  const holder = holderOf(certificate);
  if (peer === undefined ? holder !== undefined : isNodes(certificate, peer)) return undefined;
  const expected = peer === undefined ? "" : `; expected node ${peer}'s, with the DNS name ${nodeName(peer)}`;
  return new Error(`the certificate at ${address} is ${holder ?? "no node's"}${expected}`);
}
