import { secretVariables, variableNames } from "../../src/server/config/config.js";
import { UsageError } from "../lib/usage.js";

/** Variables of docs/configuration.md for every node that the benchmark starts. */
export type Settings = Readonly<Record<string, string>>;

/** The benchmark's callers and proxies depend on these. */
// biome-ignore format: several to a line
const RESERVED = [
  "NODE_ID", "PEERS", "JOIN", "DATA_DIR", "ADMIN_API_KEYS",
  "HOST", "ADVERTISE_ADDRESS", "PORT", "GRPC_PORT", "PEER_PORT", "TLS_DIR",
];
/** Local nodes also get these from the benchmark's environment. */
const INHERITED = ["ELECTION_TIMEOUT_MS", "FRONT_PROCESSES"];

function readSetting(text: string): [name: string, value: string] {
  const [, name = text, value] = /^([^=]*)=(.*)$/s.exec(text) ?? [];
  if (value === undefined || !variableNames.some((known) => known === name))
    throw new UsageError(`--set takes NAME=VALUE with a variable of docs/configuration.md, not "${name}"`);
  if (RESERVED.includes(name)) throw new UsageError(`--set can't change ${name}, which the benchmark controls`);
  if (name === "LOG_LEVEL" && /fatal|silent/i.test(value))
    throw new UsageError("--set LOG_LEVEL must be error or more detailed, because the checks read the nodes' errors");
  return [name, value];
}

/** @param given the values of --set; @throws UsageError */
export function readSettings(given: readonly string[], env: NodeJS.ProcessEnv): Settings {
  const inherited = INHERITED.flatMap((name) => (env[name] ? `${name}=${env[name]}` : []));
  return Object.fromEntries([...inherited, ...given].map(readSetting));
}

/** Each as NAME=VALUE, without the values of secrets, because reports get shared. */
export function listSettings(settings: Settings): string[] {
  return Object.entries(settings).map(([name, value]) => `${name}=${secretVariables.includes(name) ? "..." : value}`);
}

export function describeSettings(settings: Settings): string {
  return listSettings(settings).join(", ") || "default settings";
}

/** The variables of Folio in the environment that don't reach the nodes. */
export function ignoredVariables(settings: Settings, env: NodeJS.ProcessEnv): string[] {
  return variableNames.filter((name) => env[name] && !(name in settings) && !RESERVED.includes(name));
}
