import { setTimeout as wait } from "node:timers/promises";
import type { Logger } from "pino";
import { isLoopback } from "../../lib/net/loopback.js";
import { ANONYMOUS, type ApiKeys, type ClusterKeys } from "../api/auth/api-keys.js";
import { DEMO_ADMIN_KEY, DEMO_KEY, keylessRefusal } from "../api/auth/keyless.js";
import { describeKeyRequirements } from "../api/auth/startup-summary.js";
import type { ClusterView, SecurityWarning } from "../api/backend.js";
import type { Config } from "../config/config.js";
import { plainPeersWarning } from "./join/tls.js";
import type { Exposure, Plugin, Risk } from "./plugins/plugin.js";

/** Keys that were printed in the README and in .env.example, from where users copied them. */
const EXAMPLE_KEYS = ["a-long-secret", "another-long-secret"];

interface Facts {
  readonly config: Config;
  readonly access: Pick<ApiKeys, "authorise">;
  readonly plugins: readonly Plugin[];
  readonly lastBackup: ClusterView["lastBackup"];
  /** Default: true. An embedded node that runs alone has none. */
  readonly hasPeerPort?: boolean;
}

/**
 * Lists what this node allows without a private key, and what else is missing for production. `folio doctor`, the
 * console and the startup log all show this list.
 */
export function securityWarnings({
  config,
  access,
  plugins,
  lastBackup,
  hasPeerPort = true,
}: Facts): readonly SecurityWarning[] {
  const { host } = config;
  const isLocal = isLoopback(host);
  const anyone = isLocal ? "anyone on this machine" : "anyone who can reach this node over the network";
  const plainPeers = hasPeerPort ? plainPeersWarning(config) : undefined;
  // Ask whether a caller without a key (`undefined`) would be allowed to draw.
  const exposure = { anyone, isOpen: access.authorise(undefined, "drawer").ok };
  // Each risk is [topic, problem, remedy].
  const risks: readonly (Risk | undefined)[] = [
    withoutKey(exposure, config),
    ...[DEMO_ADMIN_KEY, DEMO_KEY, ...EXAMPLE_KEYS].map((key) => withPublishedKey(key, access, exposure)),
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

function withoutKey({ isOpen, anyone }: Exposure, { allowAnonymous }: Config): Risk | undefined {
  if (!isOpen) return undefined;
  const cause = allowAnonymous ? " (ALLOW_ANONYMOUS)" : "";
  const problem = `${anyone} can draw numbers and read everything without a key${cause}`;
  return ["draws", problem, "set API_KEYS, or run folio keys create"];
}

/** The risk of a key that anyone can look up, if it works on this node. */
function withPublishedKey(key: string, access: Facts["access"], { anyone }: Exposure): Risk | undefined {
  const caller = access.authorise(key, "drawer");
  if (!caller.ok || caller.principal === ANONYMOUS) return undefined;
  const how = `with the well-known key ${key}`;
  return caller.isAdministrator === true
    ? ["administration", `${anyone} can change everything ${how}`, "set ADMIN_API_KEYS to your own secret key"]
    : [
        "draws",
        `${anyone} can draw numbers and read everything ${how}`,
        "replace it in API_KEYS with your own secret key",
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
    const settings = { clients: config.apiKeys, admins: config.adminApiKeys, keyless: config };
    // An empty node would claim that calls need no key.
    if (keys.lag !== "everything") {
      const hasTokens = config.tokens !== undefined;
      logOnce("info", describeKeyRequirements(settings, keys, hasTokens));
      const hasClientKeys = hasTokens || config.apiKeys.length > 0 || keys.isClosed;
      const reason = hasClientKeys ? undefined : keylessRefusal(config, undefined);
      if (reason !== undefined) logOnce("warn", `calls without a key are rejected, because ${reason}`);
    }
    if (isLoopback(config.host)) logOnce("info", "only this machine can reach this node (HOST)");
    // Risks that are limited to this machine aren't warnings.
    for (const { problem, remedy, isExposed } of warnings()) {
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
