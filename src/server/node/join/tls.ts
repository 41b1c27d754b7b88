import type { Logger } from "pino";
import { CertificateWatcher, type WatchOptions } from "../../../lib/tls/certificate-watcher.js";
import { CertificateError } from "../../../lib/tls/certificates.js";
import type { CallerSecurity } from "../../../lib/tls/tls-server.js";
import type { MemberOptions } from "../../../raft/host.js";
import type { Config } from "../../config/config.js";
import { ConfigError } from "../../config/parsers.js";
import { isPeerPortOpen } from "../../config/peer-port.js";
import { AccessProblems } from "../access-problems.js";

/** The node's TLS settings for peers and clients. */
export interface NodeSecurity {
  readonly peers: MemberOptions["tls"];
  /** undefined: clients connect without TLS. */
  readonly callers: CallerSecurity | undefined;
  /** The certificates in use. */
  certificates(): readonly { readonly to: "peers" | "callers"; readonly expiresAt: number }[];
  /** What is wrong with the certificates. Key files and the identity provider report here too. */
  readonly problems: AccessProblems;
  /** Aborted by `close`. */
  readonly closed: AbortSignal;
  /** Stops watching the certificate files. */
  close(): void;
}

type SecurityConfig = Pick<Config, "nodeId" | "peerTlsDir" | "tlsDir" | "tlsOptional">;

/** @throws ConfigError if the certificate files are unusable */
export async function openSecurity(config: SecurityConfig, logger: Logger): Promise<NodeSecurity> {
  const { peerTlsDir, tlsDir, tlsOptional } = config;
  const problems = new AccessProblems(logger);
  const closing = new AbortController();
  const output = { notice: (message: string) => logger.info(message), report: problems.report };
  const peerWatcher = await watch("PEER_TLS_DIR", { folder: peerTlsDir, ...output, nodeId: config.nodeId });
  const callerWatcher = tlsDir === peerTlsDir ? peerWatcher : await watch("TLS_DIR", { folder: tlsDir, ...output });
  return {
    // With TLS_OPTIONAL, both kinds of port also accept plain connections, so that a cluster can switch over to TLS.
    peers: peerWatcher && { certificates: peerWatcher, isChangingOver: tlsOptional, report: problems.reportHandshake },
    callers: callerWatcher === undefined ? undefined : { certificates: callerWatcher, allowsPlain: tlsOptional },
    certificates: () => [
      ...(peerWatcher === undefined ? [] : [{ to: "peers" as const, expiresAt: peerWatcher.current.expiresAt }]),
      ...(callerWatcher === undefined ? [] : [{ to: "callers" as const, expiresAt: callerWatcher.current.expiresAt }]),
    ],
    problems,
    closed: closing.signal,
    close: () => {
      closing.abort();
      peerWatcher?.close();
      callerWatcher?.close();
    },
  };
}

/** Loads the certificates in a folder and reloads them when they change; undefined if no folder is configured. */
async function watch(variable: string, options: WatchOptions): Promise<CertificateWatcher | undefined> {
  const { folder } = options;
  if (folder === "") return undefined;
  try {
    return await CertificateWatcher.open(options);
  } catch (error) {
    if (!(error instanceof CertificateError)) throw error;
    throw new ConfigError(variable, `${variable} is ${folder}, which cannot be used: ${error.message}.`);
  }
}

/** The warning for what ALLOW_PLAIN_PEERS leaves open; undefined if the peer port is protected. */
export function plainPeersWarning(config: Config): { readonly problem: string; readonly remedy: string } | undefined {
  if (!isPeerPortOpen(config)) return undefined;
  const { host, peerTlsDir, peerPort } = config;
  if (peerTlsDir === "") {
    return {
      problem: `the peer port ${peerPort} has no TLS on ${host}: anyone who can reach it can read and change everything`,
      remedy: "run folio certs and set PEER_TLS_DIR instead of ALLOW_PLAIN_PEERS",
    };
  }
  return {
    problem: `the peer port ${peerPort} still accepts nodes without TLS`,
    remedy: "remove TLS_OPTIONAL once all nodes have PEER_TLS_DIR",
  };
}
