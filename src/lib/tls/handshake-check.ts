import { X509Certificate } from "node:crypto";
import { Duplex, PassThrough } from "node:stream";
import { connect, createServer, type TLSSocket } from "node:tls";
import type { Certificates } from "./certificates.js";

export const PEER_TLS_VERSION = "TLSv1.3";
const SERVER_AUTH = "1.3.6.1.5.5.7.3.1";

const OTHER_AUTHORITY = "it isn't from an authority in ca.crt, or tls.crt lacks an intermediate certificate";
const NOT_YET_VALID = "it isn't valid yet by this machine's clock";
/** OpenSSL's most common reasons to reject a certificate. */
const REASONS: Readonly<Record<string, string>> = {
  INVALID_PURPOSE: "it and its issuers must allow both serverAuth and clientAuth",
  CERT_HAS_EXPIRED: "it or one of its issuers has expired",
  CERT_NOT_YET_VALID: NOT_YET_VALID,
  DEPTH_ZERO_SELF_SIGNED_CERT: OTHER_AUTHORITY,
  SELF_SIGNED_CERT_IN_CHAIN: OTHER_AUTHORITY,
  UNABLE_TO_GET_ISSUER_CERT: "its intermediate in ca.crt has expired, or isn't an authority",
  UNABLE_TO_GET_ISSUER_CERT_LOCALLY: OTHER_AUTHORITY,
  UNABLE_TO_VERIFY_LEAF_SIGNATURE: OTHER_AUTHORITY,
};

/** Why OpenSSL rejected the other side's certificate; undefined if it didn't. */
export function rejectionOf(socket: TLSSocket): string | undefined {
  if (socket.authorized) return undefined;
  const code = String(socket.authorizationError);
  return `${REASONS[code] ?? "OpenSSL doesn't accept it"} (${code})`;
}

/**
 * Why a peer with the same ca.crt would reject this certificate; undefined if it wouldn't. The node shakes hands with
 * itself in memory, so that OpenSSL applies all its rules, to both the client's and the server's side.
 */
export async function peerFault({ cert, key, ca }: Certificates): Promise<string | undefined> {
  const [up, down] = [new PassThrough(), new PassThrough()];
  const options = { cert, key, ca, minVersion: PEER_TLS_VERSION, rejectUnauthorized: false } as const;
  const server = createServer({ ...options, requestCert: true });
  const socket = Duplex.from({ readable: down, writable: up });
  const client = connect({ ...options, socket, checkServerIdentity: () => undefined });
  const accepted = Duplex.from({ readable: up, writable: down });
  try {
    return await new Promise((resolve) => {
      const fail = (error: Error & { readonly reason?: string }) => resolve(error.reason ?? error.message);
      for (const stream of [client, socket, accepted]) stream.on("error", fail);
      server.on("tlsClientError", fail);
      // In TLS 1.3, the client has finished before the server does.
      server.on("secureConnection", (secured) =>
        resolve(rejectionOf(secured.on("error", fail)) ?? rejectionOf(client)),
      );
      server.emit("connection", accepted);
    });
  } finally {
    // The promise settles inside OpenSSL's callback, where its connection must not be freed yet.
    setImmediate(() => {
      client.destroy();
      accepted.destroy();
    });
  }
}

/** Why callers would reject this certificate, whichever authorities they trust; undefined if there is no such reason. */
export function callerFault({ cert }: Certificates): string | undefined {
  // Despite its name, `keyUsage` is the extended key usage. Without one, every purpose is allowed.
  const { keyUsage = [SERVER_AUTH], validFrom, validTo } = new X509Certificate(cert);
  // An expired issuer doesn't count, because callers may know another path to a root.
  if (Date.parse(validTo) < Date.now()) return "it has expired";
  if (Date.parse(validFrom) > Date.now()) return NOT_YET_VALID;
  return keyUsage.includes(SERVER_AUTH) ? undefined : "it doesn't allow serverAuth";
}
