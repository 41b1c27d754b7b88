import { createPrivateKey, X509Certificate } from "node:crypto";
import { existsSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { createSecureContext } from "node:tls";
import { blocksOf, withTrustedIntermediates } from "./authorities.js";

/** A node's certificate, key and authorities, in PEM. */
export interface Certificates {
  /** The node's certificate, followed by any intermediate ones. */
  readonly cert: string;
  readonly key: string;
  /** The authorities that peers' certificates may come from. Only a folder for callers may have none (""). */
  readonly ca: string;
  /** The certificate's names, in the format of `PeerCertificate`. */
  readonly subjectaltname: string;
  /** The earliest expiry among the certificate and its issuers, in ms since the epoch. */
  readonly expiresAt: number;
}

/** The file names that cert-manager and Kubernetes secrets use. */
const FILES = { cert: "tls.crt", key: "tls.key", ca: "ca.crt" } as const;

/** The certificate files are unusable. The message names the file, and never shows its content. */
export class CertificateError extends Error {
  override readonly name = "CertificateError";
}

export type Pair = Pick<Certificates, "cert" | "key">;

/** @param needsAuthorities whether ca.crt must exist @throws CertificateError */
export async function readCertificates(folder: string, needsAuthorities = true): Promise<Certificates> {
  // The files are read in turn, so that the error always names the same missing one.
  return combine(folder, await readPair(folder), await readAuthorities(folder, needsAuthorities));
}

/** @throws CertificateError */
export async function readPair(folder: string): Promise<Pair> {
  return { cert: await read(folder, FILES.cert), key: await read(folder, FILES.key) };
}

/** @returns "" if the file isn't needed, and is missing or empty @throws CertificateError */
export async function readAuthorities(folder: string, isNeeded: boolean): Promise<string> {
  if (!isNeeded && !existsSync(join(folder, FILES.ca))) return "";
  const text = await read(folder, FILES.ca);
  if (text.trim() !== "") return text;
  if (isNeeded) throw new CertificateError(`${join(folder, FILES.ca)} does not contain a PEM-encoded certificate`);
  return "";
}

/** Checks a pair together with the text of ca.crt. @param folder for error messages @throws CertificateError */
export function combine(folder: string, { cert, key }: Pair, authorities: string): Certificates {
  const leaf = parsed(join(folder, FILES.cert), "certificate", () => new X509Certificate(cert));
  if (/BEGIN ENCRYPTED|Proc-Type: 4,ENCRYPTED/.test(key)) {
    throw new CertificateError(`${join(folder, FILES.key)} has a passphrase; remove it with openssl pkey`);
  }
  const privateKey = parsed(join(folder, FILES.key), "private key", () => createPrivateKey(key));
  const parseAll = (file: string, pem: string) =>
    blocksOf(pem).map((block) => parsed(join(folder, file), "certificate", () => new X509Certificate(block)));
  const issuers = [
    ...parseAll(FILES.cert, cert).slice(1),
    ...(authorities === "" ? [] : parseAll(FILES.ca, authorities)),
  ];
  const ca = withTrustedIntermediates(authorities);
  if (!leaf.checkPrivateKey(privateKey)) {
    throw new CertificateError(`${join(folder, FILES.key)} is not the key of the certificate in ${FILES.cert}`);
  }
  try {
    // The server does this too, and a failure there would end the process.
    createSecureContext({ cert, key, ca });
  } catch (error) {
    const { reason = "OpenSSL rejected them" } = error as { readonly reason?: string };
    throw new CertificateError(`${join(folder, FILES.cert)} with its key and ${FILES.ca} cannot be used: ${reason}`);
  }
  return { cert, key, ca, subjectaltname: leaf.subjectAltName ?? "", expiresAt: chainExpiry(leaf, issuers) };
}

/**
 * The earliest expiry among a certificate and its chain of issuers. If several candidates signed a certificate, the one
 * that lasts longest is used, so a replaced authority that is still in ca.crt doesn't count.
 */
function chainExpiry(certificate: X509Certificate, candidates: readonly X509Certificate[]): number {
  const expiry = ({ validTo }: X509Certificate) => Date.parse(validTo);
  const issuers = candidates.filter((candidate) => hasSigned(candidate, certificate));
  const [issuer] = issuers.toSorted((a, b) => expiry(b) - expiry(a));
  if (issuer === undefined) return expiry(certificate);
  const others = candidates.filter((candidate) => !issuers.includes(candidate));
  return Math.min(expiry(certificate), chainExpiry(issuer, others));
}

function hasSigned(issuer: X509Certificate, certificate: X509Certificate): boolean {
  return certificate.checkIssued(issuer) && certificate.verify(issuer.publicKey);
}

/**
 * Whether a pair has a valid certificate from one of the authorities, but another certificate's key. A trial handshake
 * needs the right key, so this follows the signatures.
 */
export function lacksOnlyItsKey({ cert, key }: Pair, authorities: string): boolean {
  const parseAll = (pem: string) => blocksOf(pem).map((block) => new X509Certificate(block));
  const isCurrent = ({ validFrom, validTo }: X509Certificate) =>
    Date.parse(validFrom) <= Date.now() && Date.now() <= Date.parse(validTo);
  try {
    const [leaf, ...intermediates] = parseAll(cert);
    if (leaf === undefined || !isCurrent(leaf) || leaf.checkPrivateKey(createPrivateKey(key))) return false;
    const trusted = new Set(parseAll(authorities).filter(isCurrent));
    // The loop also visits the intermediates that it adds.
    for (const issuer of trusted) {
      if (hasSigned(issuer, leaf)) return true;
      for (const one of intermediates) if (one.ca && isCurrent(one) && hasSigned(issuer, one)) trusted.add(one);
    }
    return false;
  } catch {
    // One of the files can't be parsed.
    return false;
  }
}

async function read(folder: string, file: string): Promise<string> {
  const path = join(folder, file);
  try {
    return await readFile(path, "utf8");
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    throw new CertificateError(`${path} cannot be read${code === "ENOENT" ? ": there is no such file" : ` (${code})`}`);
  }
}

function parsed<Value>(path: string, what: string, parse: () => Value): Value {
  try {
    return parse();
  } catch {
    // OpenSSL's error messages mean nothing to an operator.
    throw new CertificateError(`${path} does not contain a PEM-encoded ${what}`);
  }
}
