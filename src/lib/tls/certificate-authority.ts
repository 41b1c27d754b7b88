import "reflect-metadata";
import { randomBytes, webcrypto } from "node:crypto";
import { isIP } from "node:net";
import {
  AuthorityKeyIdentifierExtension,
  BasicConstraintsExtension,
  ExtendedKeyUsage,
  ExtendedKeyUsageExtension,
  type JsonGeneralName,
  KeyUsageFlags,
  KeyUsagesExtension,
  PemConverter,
  SubjectAlternativeNameExtension,
  SubjectKeyIdentifierExtension,
  X509Certificate,
  X509CertificateGenerator,
} from "@peculiar/x509";

const ALGORITHM = { name: "ECDSA", namedCurve: "P-256", hash: "SHA-256" } as const;
const DAY_MS = 86_400_000;
const AUTHORITY_DAYS = 3650;
/** Certificates are backdated by this much, since clocks differ. */
const LEEWAY_MS = 3_600_000;
/** RFC 5280 §4.1.2.2: at most 20 bytes, and positive. */
const SERIAL_BYTES = 16;

/** A certificate and its private key, in PEM. */
export interface Issued {
  readonly cert: string;
  readonly key: string;
}

/** The certificate authority of one cluster. */
export class Authority {
  readonly #certificate: X509Certificate;
  readonly #key: webcrypto.CryptoKey;

  private constructor(certificate: X509Certificate, key: webcrypto.CryptoKey) {
    this.#certificate = certificate;
    this.#key = key;
  }

  /** @param now ms since the epoch */
  static async create(now: number): Promise<{ readonly authority: Authority; readonly files: Issued }> {
    const keys = await webcrypto.subtle.generateKey(ALGORITHM, true, ["sign", "verify"]);
    const certificate = await X509CertificateGenerator.createSelfSigned({
      serialNumber: serial(),
      // Random, so that the authorities of two clusters have different names.
      name: `CN=Folio cluster ${randomBytes(4).toString("hex")}`,
      keys,
      signingAlgorithm: ALGORITHM,
      notBefore: new Date(now - LEEWAY_MS),
      notAfter: new Date(now + AUTHORITY_DAYS * DAY_MS),
      extensions: [
        new BasicConstraintsExtension(true, 0, true),
        new KeyUsagesExtension(KeyUsageFlags.keyCertSign | KeyUsageFlags.cRLSign, true),
        await SubjectKeyIdentifierExtension.create(keys.publicKey),
      ],
    });
    const files = { cert: pem(certificate), key: await pemOfKey(keys.privateKey) };
    return { authority: new Authority(certificate, keys.privateKey), files };
  }

  /** @throws Error if the texts aren't a certificate and key of the kind that Folio creates */
  static async read({ cert, key }: Issued): Promise<Authority> {
    const [bytes] = PemConverter.decode(key);
    if (bytes === undefined) throw new Error("there is no key");
    const privateKey = await webcrypto.subtle.importKey("pkcs8", bytes, ALGORITHM, false, ["sign"]);
    return new Authority(new X509Certificate(cert), privateKey);
  }

  /** Issues a certificate. @param options.hosts the names and addresses that it is valid for */
  async certify(options: {
    readonly subject: string;
    readonly hosts: readonly string[];
    readonly now: number;
    readonly days: number;
  }): Promise<Issued & { readonly expiresAt: number }> {
    const { subject, hosts, now, days } = options;
    const keys = await webcrypto.subtle.generateKey(ALGORITHM, true, ["sign", "verify"]);
    const names = [...new Set(hosts)].map(
      (value): JsonGeneralName => ({ type: isIP(value) === 0 ? "dns" : "ip", value }),
    );
    const notAfter = Math.min(now + days * DAY_MS, this.#certificate.notAfter.getTime());
    const certificate = await X509CertificateGenerator.create({
      serialNumber: serial(),
      subject: `CN=${subject}`,
      issuer: this.#certificate.subject,
      notBefore: new Date(now - LEEWAY_MS),
      notAfter: new Date(notAfter),
      publicKey: keys.publicKey,
      signingKey: this.#key,
      signingAlgorithm: ALGORITHM,
      extensions: [
        new BasicConstraintsExtension(false, undefined, true),
        new KeyUsagesExtension(KeyUsageFlags.digitalSignature, true),
        new ExtendedKeyUsageExtension([ExtendedKeyUsage.serverAuth, ExtendedKeyUsage.clientAuth]),
        new SubjectAlternativeNameExtension(names),
        await AuthorityKeyIdentifierExtension.create(this.#certificate.publicKey),
      ],
    });
    return { cert: pem(certificate), key: await pemOfKey(keys.privateKey), expiresAt: notAfter };
  }
}

function serial(): string {
  const bytes = randomBytes(SERIAL_BYTES);
  // A serial number must be positive, and have no leading zero byte.
  bytes[0] = ((bytes[0] ?? 0) & 0x3f) | 0x40;
  return bytes.toString("hex");
}

function pem(certificate: X509Certificate): string {
  return `${certificate.toString("pem")}\n`;
}

async function pemOfKey(key: webcrypto.CryptoKey): Promise<string> {
  return `${PemConverter.encode(await webcrypto.subtle.exportKey("pkcs8", key), "PRIVATE KEY")}\n`;
}
