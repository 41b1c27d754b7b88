import { existsSync, statSync } from "node:fs";
import { join } from "node:path";
import { ConfigError, plainList, secretsOf } from "../../../server/public/basics.js";
import { type KeyVariable, nodeEnvironment, readKeyList, variableNames } from "../../../server/public/settings.js";

const PREFIX = "FOLIO_";
/** The Compose file sets these for each container, and one .env for all of them must not override that. */
const PER_CONTAINER =
  /^(NODE_ID|HOST|ADVERTISE_ADDRESS|(GRPC_|PEER_)?PORT|(OTHER_)?PEERS|JOIN|VOTER|LEAVE|DATA_DIR|SEQUENCES_FILE)$/;

/** Adapts the environment of a process in Folio's image, in place. */
export function adaptToContainer(env: NodeJS.ProcessEnv): void {
  removePrefixes(env);
  // The Compose file and the manifests can't name this default: they also start the last release, which rejects it.
  if (env["FOLIO_COMPOSE"] || env["FOLIO_STATEFULSET"]) env["TIME_ZONE"] ||= "local";
  try {
    Object.assign(env, connectionDefaults(nodeEnvironment(env)));
  } catch (error) {
    // `folio node` reports invalid settings. Other commands must work in spite of them.
    if (!(error instanceof ConfigError)) throw error;
  }
}

/**
 * Renames variables such as FOLIO_TIME_ZONE to TIME_ZONE. The Compose setup's .env file uses the prefixed names, and
 * Compose passes them to the container unchanged.
 */
function removePrefixes(env: NodeJS.ProcessEnv): void {
  for (const prefixed of Object.keys(env).filter((name) => name.startsWith(PREFIX))) {
    const name = prefixed.slice(PREFIX.length);
    const isSetting = variableNames.some((known) => name === known || name === `${known}_FILE`);
    if (!isSetting && !name.startsWith("OTEL_")) continue;
    const value = nodeEnvironment({ [name]: env[prefixed] })[name];
    if (value && !(PER_CONTAINER.test(name) && name in env)) env[name] = value;
    delete env[prefixed];
  }
}

/**
 * Makes commands in the container call its own node, with the first configured key. Anyone who can run a command there
 * can read that key anyway.
 */
function connectionDefaults(env: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
  const { TLS_DIR = "", PORT } = env;
  const firstKey = (variable: KeyVariable) => secretsOf(readKeyList(variable, env).keys)[0];
  const scheme = TLS_DIR === "" ? "http" : "https";
  const servers = plainList(env["FOLIO_SERVER"] || `127.0.0.1:${PORT || 8080}`);
  const authority = join(TLS_DIR, "ca.crt");
  const defaults = Object.entries({
    FOLIO_API_KEY: firstKey("ADMIN_API_KEYS") ?? firstKey("API_KEYS"),
    FOLIO_MONITORING_KEY: firstKey("MONITORING_KEYS"),
    FOLIO_CA: TLS_DIR !== "" && hasContent(authority) ? authority : undefined,
  });
  return {
    ...Object.fromEntries(defaults.filter(([name, value]) => value !== undefined && !env[name])),
    FOLIO_SERVER: servers.map((server) => (server.includes("://") ? server : `${scheme}://${server}`)).join(","),
  };
}

/** A public authority's certificate comes without ca.crt. A mount may then leave an empty file or a folder there. */
function hasContent(path: string): boolean {
  const found = existsSync(path) ? statSync(path) : undefined;
  return found?.isFile() === true && found.size > 0;
}
