import { isIP } from "node:net";
import { checkServerIdentity } from "node:tls";
import { type ChannelCredentials, type ChannelOptions, credentials, type VerifyOptions } from "@grpc/grpc-js";
import { FolioError } from "../error.js";

/** PEM text, or the bytes of a PEM file. */
export type Pem = string | Uint8Array;

export interface TlsOptions {
  /** The certificate authorities to trust. Default: Node's. */
  readonly ca?: Pem;
  /** The client certificate and private key, for mutual TLS. */
  readonly cert?: Pem;
  readonly key?: Pem;
}

export interface ChannelSecurity {
  readonly credentials: ChannelCredentials;
  readonly channelOptions?: ChannelOptions;
}

/**
 * grpc-js always sends a server name, which TLS doesn't allow to be an IP address, and Node 26 enforces that. So an IP
 * address gets a placeholder name, and the certificate is still checked against the address.
 * @throws FolioError VALIDATION_ERROR for a certificate or key that cannot be used
 */
export function channelSecurity(tls: boolean | TlsOptions, address: string): ChannelSecurity {
  if (tls === false) return { credentials: credentials.createInsecure() };
  const ip = ipOf(address);
  if (ip === undefined) return { credentials: credentialsOf(tls) };
  return {
    credentials: credentialsOf(tls, { checkServerIdentity: (_name, peer) => checkServerIdentity(ip, peer) }),
    channelOptions: { "grpc.ssl_target_name_override": "folio.invalid" },
  };
}

/** Also reads gRPC's longer forms, such as dns:///10.0.0.1:9090. Like grpc-js, it takes the first address of a list. */
function ipOf(address: string): string | undefined {
  const [target = ""] = address.replace(/^(dns|ipv4|ipv6):(\/\/[^/]*\/)?/, "").split(",");
  const host = target.replace(/:\d+$/, "").replace(/^\[(.*)\]$/, "$1");
  return [target, host].find((candidate) => isIP(candidate) !== 0);
}

function credentialsOf(tls: true | TlsOptions, verify?: VerifyOptions): ChannelCredentials {
  const { ca, cert, key } = tls === true ? {} : tls;
  if ((cert === undefined) !== (key === undefined)) {
    throw new FolioError("VALIDATION_ERROR", "tls.cert and tls.key must be set together", { field: "tls" });
  }
  for (const [name, pem] of Object.entries({ ca, cert, key })) {
    if (pem === undefined || Buffer.from(pem).includes("-----BEGIN ")) continue;
    throw new FolioError("VALIDATION_ERROR", `tls.${name} must be the contents of a PEM file, not its path`, {
      field: "tls",
    });
  }
  try {
    return credentials.createSsl(bytesOf(ca), bytesOf(key), bytesOf(cert), verify);
  } catch (error) {
    if (!(error instanceof Error)) throw error;
    throw new FolioError("VALIDATION_ERROR", `tls: ${error.message}`, { field: "tls", cause: error });
  }
}

function bytesOf(pem: Pem | undefined): Buffer | null {
  return pem === undefined ? null : Buffer.from(pem);
}
