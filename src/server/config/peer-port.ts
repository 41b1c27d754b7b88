import { isLoopback } from "../../lib/net/loopback.js";
import { addressAt, ConfigError, type Founder } from "./parsers.js";

// Anyone who reaches a peer port without TLS can join the cluster, and then read and draw without a key.

interface PeerSettings {
  readonly host: string;
  readonly advertiseAddress: string;
  readonly peerPort: number;
  readonly peers: readonly Founder[];
  readonly peerTlsDir: string;
  readonly tlsOptional: boolean;
  readonly allowPlainPeers: boolean;
}

/** The address that the peer port binds to. If the node advertises loopback, no other machine needs that port. */
export function peerHost({ host, advertiseAddress }: Pick<PeerSettings, "host" | "advertiseAddress">): string {
  return isLoopback(advertiseAddress) && !isLoopback(host) ? advertiseAddress : host;
}

/** Whether other machines can connect to the peer port without a certificate. */
export function isPeerPortOpen(settings: PeerSettings): boolean {
  return !isLoopback(peerHost(settings)) && (settings.peerTlsDir === "" || settings.tlsOptional);
}

/** @throws ConfigError if the peer port would be open, and ALLOW_PLAIN_PEERS doesn't permit that */
export function requirePeerTls(settings: PeerSettings): void {
  if (settings.allowPlainPeers || !isPeerPortOpen(settings)) return;
  const address = addressAt(peerHost(settings), settings.peerPort);
  const risk = `anyone who reaches the peer port at ${address} could join the cluster, and read and draw without a key`;
  const permit = "set ALLOW_PLAIN_PEERS=true if only the nodes can reach that port";
  if (settings.peerTlsDir !== "") {
    throw new ConfigError("TLS_OPTIONAL", `TLS_OPTIONAL is true, so ${risk}. Remove TLS_OPTIONAL, or ${permit}.`);
  }
  const [first, ...others] = settings.peers;
  const isAlone = others.length === 0 && first?.address.startsWith("127.0.0.1:") === true;
  throw new ConfigError(
    "PEER_TLS_DIR",
    `PEER_TLS_DIR is empty, so ${risk}. Run folio certs and set PEER_TLS_DIR, or ${permit}.` +
      (isAlone ? " A single node needs neither with HOST=0.0.0.0 and no ADVERTISE_ADDRESS." : ""),
  );
}
