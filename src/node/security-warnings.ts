import { setTimeout as wait } from "node:timers/promises";
import type { Logger } from "pino";
import type { ApiKeys, ClusterKeys } from "../api/auth/api-keys.js";
import { describeKeyRequirements } from "../api/auth/startup-summary.js";
import type { ClusterView, SecurityWarning } from "../api/backend.js";
import type { Config } from "../config/config.js";
import { type AccessProblem, isGuessableKey } from "../lib/access-problem.js";
import { isLoopback } from "../lib/net/loopback.js";
import { plainPeersWarning } from "./join/tls.js";
import type { Exposure, Plugin, Risk } from "./plugins/plugin.js";

/** The administrator key of local clusters and of the manual. */
const KNOWN_ADMIN_KEY = "admin-demo";

interface Facts {
  readonly config: Config;
  readonly access: Pick<ApiKeys, "authorise">;
  readonly plugins: readonly Plugin[];
  readonly problems?: readonly AccessProblem[];
  readonly lastBackup: ClusterView["lastBackup"];
}

/**
 * Lists what this node allows without a private key, and what else is missing for production. `folio doctor`, the
 * console and the startup log all show this list.
 */
export function securityWarnings({
  config,
  access,
  plugins,
  problems = [],
  lastBackup,
}: Facts): readonly SecurityWarning[] {
  const { host } = config;
  const isLocal = isLoopback(host);
  const anyone = isLocal ? "anyone on this machine" : "anyone who can reach this node over the network";
  const plainPeers = plainPeersWarning(config);
  // Ask whether a caller without a key (`undefined`) would be allowed to draw.
  const exposure = { anyone, isOpen: access.authorise(undefined, "drawer").ok };
  // Each risk is [topic, problem, remedy].
  const risks: readonly (Risk | undefined)[] = [
    ...withoutKey(access, exposure, isLocal),
    ...problems
      .filter(({ cause }) => isGuessableKey(cause))
      .map(({ problem, remedy }): Risk => ["keys", problem, remedy]),
    ...plugins.flatMap((plugin) => plugin.risks(config, exposure)),
    config.demoEnabled
      ? ["demonstrations", "demo mode is on: callers can reset the demo sequence", "set DEMO_ENABLED=false"]
      : undefined,
    isLocal || config.tlsDir !== ""
      ? undefined
      : ["callers", "keys and numbers cross the network unencrypted", "run folio certs and set TLS_DIR"],
    plainPeers && ["peers", plainPeers.problem, plainPeers.remedy],
    lastBackup === undefined && config.archive === undefined
      ? ["backups", "no backup has been made yet", "set BACKUP_TO, or run folio backup FOLDER --every 24h --keep 7"]
      : undefined,
  ];
  return risks.flatMap((item) => {
    if (item === undefined) return [];
    const [about, problem, remedy] = item;
    return [{ about, problem, remedy, isExposed: !isLocal && about !== "backups" }];
  });
}

function withoutKey(
  access: Facts["access"],
  { isOpen, anyone }: Exposure,
  isLocal: boolean,
): readonly (Risk | undefined)[] {
  const isAdminKnown = access.authorise(KNOWN_ADMIN_KEY, "administrator").ok;
  const knownKey = `${anyone} can change everything with the well-known key ${KNOWN_ADMIN_KEY}`;
  const keptLocally = isLocal
    ? `. A local cluster from npm start or folio cluster accepts ${KNOWN_ADMIN_KEY} as well, for scripts`
    : "";
  return [
    isOpen
      ? [
          "draws",
          `${anyone} can draw numbers and read everything without a key`,
          "set API_KEYS, or run folio keys create",
        ]
      : undefined,
    isAdminKnown ? ["administration", knownKey, `set ADMIN_API_KEYS to your own secret key${keptLocally}`] : undefined,
  ];
}

interface AccessLogOptions {
  readonly config: Config;
  readonly keys: ClusterKeys;
  readonly warnings: () => readonly SecurityWarning[];
  readonly logger: Logger;
  readonly signal: AbortSignal;
}

const KEYS_CHECK_MS = 100;

/**
 * Logs which calls need a key, and the security warnings. Both depend on the cluster's keys, which a node that has just
 * started may lack. So it looks again once it has caught up, and logs what is new.
 */
export async function logAccess({ config, keys, warnings, logger, signal }: AccessLogOptions): Promise<void> {
  const logged = new Set<string>();
  const logOnce = (level: "info" | "warn", message: string) => {
    if (!logged.has(message)) logger[level](message);
    logged.add(message);
  };
  const logKnown = () => {
    const settings = { clients: config.apiKeys, admins: config.adminApiKeys };
    // An empty node would claim that calls need no key.
    if (keys.lag !== "everything")
      logOnce("info", describeKeyRequirements(settings, keys, config.tokens !== undefined));
    if (isLoopback(config.host)) logOnce("info", "only this machine can reach this node (HOST)");
    // Guessable keys were logged when they were read. Risks that are limited to this machine aren't warnings.
    for (const { problem, remedy, isExposed } of warnings().filter(({ about }) => about !== "keys")) {
      logOnce(isExposed ? "warn" : "info", `${problem}. To fix this: ${remedy}`);
    }
  };
  logKnown();
  while ((keys.lag ?? "none") !== "none") {
    await wait(KEYS_CHECK_MS, undefined, { ref: false, signal }).catch(() => undefined);
    if (signal.aborted) return;
  }
  logKnown();
}
