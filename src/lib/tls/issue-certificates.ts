import { chmod, mkdir, readFile, rename, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { Authority, type Issued } from "./certificate-authority.js";
import { CertificateError } from "./certificates.js";
import { JOINER_NAME, nodeName } from "./node-names.js";

const KEY_MODE = 0o600;

/**
 * A node to issue a certificate for, with the names and addresses that clients use. "auto" stands for all nodes with
 * automatic ids.
 */
export interface NodeToCertify {
  readonly id: number | "auto";
  readonly hosts: readonly string[];
}

/**
 * Writes certificates for nodes, each into a folder of its own (`node-ID`) that can serve as PEER_TLS_DIR and TLS_DIR.
 * @returns whether the authority was made for them, and until when the first certificate is valid, ms
 * @throws CertificateError where there is half an authority, or none that can be read
 */
export async function issueCertificates(
  folder: string,
  options: {
    readonly nodes: readonly NodeToCertify[];
    readonly days: number;
    readonly now: number;
  },
): Promise<{ readonly isNew: boolean; readonly validUntil: number }> {
  const { nodes, days, now } = options;
  await mkdir(folder, { recursive: true });
  const { authority, cert, isNew } = await authorityIn(folder, now);
  let validUntil = Number.POSITIVE_INFINITY;
  for (const { id, hosts } of nodes) {
    const name = id === "auto" ? JOINER_NAME : nodeName(id);
    const issued = await authority.certify({ subject: `Folio node ${id}`, hosts: [name, ...hosts], now, days });
    const place = join(folder, `node-${id}`);
    await mkdir(place, { recursive: true, mode: 0o700 });
    await put(join(place, "ca.crt"), cert);
    await put(join(place, "tls.key"), issued.key, KEY_MODE);
    await put(join(place, "tls.crt"), issued.cert);
    validUntil = Math.min(validUntil, issued.expiresAt);
  }
  return { isNew, validUntil };
}

async function authorityIn(
  folder: string,
  now: number,
): Promise<{ readonly authority: Authority; readonly cert: string; readonly isNew: boolean }> {
  const [certPath, keyPath] = [join(folder, "ca.crt"), join(folder, "ca.key")];
  const [cert, key] = await Promise.all([textIn(certPath), textIn(keyPath)]);
  if (cert === undefined && key === undefined) {
    const { authority, files } = await Authority.create(now);
    await put(keyPath, files.key, KEY_MODE);
    await put(certPath, files.cert);
    return { authority, cert: files.cert, isNew: true };
  }
  if (cert === undefined || key === undefined) {
    const [there, missing] = cert === undefined ? [keyPath, certPath] : [certPath, keyPath];
    throw new CertificateError(`${there} is there, but ${missing} is not: without both no node can be certified`);
  }
  // The key may have been copied here, and belong to another user.
  await chmod(keyPath, KEY_MODE).catch(() => undefined);
  return { authority: await read({ cert, key }, certPath, keyPath), cert, isNew: false };
}

async function read(files: Issued, certPath: string, keyPath: string): Promise<Authority> {
  try {
    return await Authority.read(files);
  } catch {
    throw new CertificateError(`${certPath} and ${keyPath} are no authority that this command has made`);
  }
}

async function textIn(path: string): Promise<string | undefined> {
  try {
    return await readFile(path, "utf8");
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return undefined;
    throw error;
  }
}

/** Writes a file atomically, so a node that reads it meanwhile finds the old or the new one. */
async function put(path: string, text: string, mode = 0o644): Promise<void> {
  const partial = `${path}.partial`;
  await writeFile(partial, text, { mode });
  // An interrupted run may have left this file with other permissions.
  await chmod(partial, mode);
  await rename(partial, path);
}
