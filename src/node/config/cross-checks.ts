import { ConfigError } from "./parsers.js";

/** The settings that can contradict each other. */
interface Related {
  readonly advertiseAddress: string;
  readonly heartbeatMs: number;
  readonly electionTimeoutMs: number;
  readonly logTailEntries: number;
  readonly logEntriesMax: number;
  readonly port: number;
  readonly grpcPort: number;
  readonly peerPort: number;
}

/** Wildcard addresses can be bound to, but not advertised. */
export const wildcards: readonly string[] = ["0.0.0.0", "::"];

/** Checks settings that are valid alone but may contradict each other. @throws ConfigError */
export function requireTogether(config: Related, pluginPorts: Readonly<Record<string, number | undefined>>): void {
  if (wildcards.includes(config.advertiseAddress)) {
    throw new ConfigError(
      "ADVERTISE_ADDRESS",
      `ADVERTISE_ADDRESS is ${config.advertiseAddress}, or HOST is; expected the address that other nodes can reach, or auto.`,
    );
  }
  if (config.heartbeatMs * 3 > config.electionTimeoutMs) {
    throw new ConfigError(
      "HEARTBEAT_MS",
      `HEARTBEAT_MS is ${config.heartbeatMs}; expected at most a third of ELECTION_TIMEOUT_MS (${config.electionTimeoutMs}), ` +
        "so that a single lost heartbeat doesn't start an election.",
    );
  }
  if (config.logTailEntries >= config.logEntriesMax) {
    throw new ConfigError(
      "LOG_TAIL_ENTRIES",
      `LOG_TAIL_ENTRIES is ${config.logTailEntries}; expected less than LOG_ENTRIES_MAX (${config.logEntriesMax}), ` +
        "so that entries can be removed.",
    );
  }
  const ports = {
    PORT: config.port,
    GRPC_PORT: config.grpcPort,
    PEER_PORT: config.peerPort,
    ...pluginPorts,
  };
  const taken = new Map<number, string>();
  for (const [name, value = 0] of Object.entries(ports)) {
    const other = taken.get(value);
    if (value !== 0 && other !== undefined) {
      throw new ConfigError(name, `${name} is ${value}, like ${other}; expected a different port.`);
    }
    taken.set(value, name);
  }
}
