import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { issueCertificates } from "../../src/lib/tls/issue-certificates.js";
import { runAgain } from "./respawn.js";

/** The environment variable that passes the certificates' folder to the scenarios' process. */
const FOLDER = "FOLIO_ENDURANCE_CERTS";
/** The most nodes that any scenario's cluster has. */
const NODES = 10;

export interface Certified {
  /** Has a subfolder for each node. */
  readonly folder: string;
  /** In PEM. */
  readonly ca: string;
  /** The TLS settings of node `id`. */
  readonly env: (id: number) => NodeJS.ProcessEnv;
}

/** The certificates of this run, in the process that trusts them; undefined elsewhere. */
export function certified(): Certified | undefined {
  const folder = process.env[FOLDER];
  if (folder === undefined) return undefined;
  return {
    folder,
    ca: readFileSync(join(folder, "ca.crt"), "utf8"),
    env: (id) => ({ PEER_TLS_DIR: join(folder, `node-${id}`), TLS_DIR: join(folder, `node-${id}`) }),
  };
}

/**
 * Runs this program again, trusting a new certificate authority. Node only reads its trusted authorities at startup.
 * @returns the exit code
 */
export async function runCertified(): Promise<number> {
  const folder = mkdtempSync(join(tmpdir(), "folio-certs-"));
  process.once("exit", () => rmSync(folder, { recursive: true, force: true }));
  await certify(folder);
  const ca = join(folder, "ca.crt");
  return runAgain({ [FOLDER]: folder, NODE_EXTRA_CA_CERTS: ca, GRPC_DEFAULT_SSL_ROOTS_FILE_PATH: ca });
}

/** Issues the nodes' certificates from the folder's authority, creating it the first time. */
export async function certify(folder: string): Promise<void> {
  const nodes = Array.from({ length: NODES }, (_, place) => ({ id: place + 1, hosts: ["127.0.0.1"] }));
  await issueCertificates(folder, { nodes, days: 2, now: Date.now() });
}
