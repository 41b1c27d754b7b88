import type { Logger } from "pino";
import { type ConnectionBudget, ConnectionLimit } from "../../../lib/net/connection-limit.js";
import type { ApiKeys } from "../../api/auth/api-keys.js";
import { TrustedProxies } from "../../api/auth/trusted-proxies.js";
import { DenialLog } from "../../api/observability/denial-log.js";
import { RequestLog } from "../../api/observability/request-log.js";
import { ClusterCallers } from "../../api/rest/hooks/cluster-auth.js";
import type { Config } from "../../config/config.js";
import { connectionsMax } from "../../config/connection-limits.js";
import type { NodeSecurity } from "../join/tls.js";

/** A plugin's port gets this share of the REST port's connection limit. */
const CONNECTIONS_SHARE = 1 / 3;

interface NodeFacts {
  readonly config: Config;
  readonly logger: Logger;
  readonly security: NodeSecurity;
  readonly version: string;
  readonly fatal: (failure: Error) => void;
}

export type PortOptions = ReturnType<typeof portOptions>;

/**
 * The options that a plugin's port shares with the node's own: TLS, limits, logs and keys. @param edge the port's name
 * in the log
 */
export function portOptions(
  { config, logger, security, version, fatal }: NodeFacts,
  { access, monitors }: { readonly access: ApiKeys; readonly monitors: ApiKeys | undefined },
  budget: ConnectionBudget,
  edge: string,
) {
  const { trustedProxies, logRequests } = config;
  const limit = Math.max(1, Math.floor(connectionsMax().rest * CONNECTIONS_SHARE));
  return {
    // `budget` is the total connection limit, which all of the node's ports share.
    connections: new ConnectionLimit({ edge, connectionsMax: limit, budget, logger }),
    tls: security.callers,
    proxies: trustedProxies.length === 0 ? undefined : new TrustedProxies(trustedProxies),
    requests: { log: new RequestLog({ logger, logRequests }), edge },
    refusals: new DenialLog(logger),
    // Recognises tokens, and the keys that were created with `folio keys`.
    callers: new ClusterCallers(access),
    // The keys that may read metrics.
    monitors,
    allowedOrigins: config.allowedOrigins,
    version,
    logger,
    crash: fatal,
  };
}
