import { type ChannelCredentials, credentials } from "@grpc/grpc-js";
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

/** @throws FolioError VALIDATION_ERROR for a certificate or key that cannot be used */
export function credentialsOf(tls: boolean | TlsOptions): ChannelCredentials {
  if (tls === false) return credentials.createInsecure();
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
    return credentials.createSsl(bytesOf(ca), bytesOf(key), bytesOf(cert));
  } catch (error) {
    if (!(error instanceof Error)) throw error;
    throw new FolioError("VALIDATION_ERROR", `tls: ${error.message}`, { field: "tls", cause: error });
  }
}

function bytesOf(pem: Pem | undefined): Buffer | null {
  return pem === undefined ? null : Buffer.from(pem);
}
