import { loadConfig } from "../../../src/server/config/config.js";
import { ConfigError } from "../../../src/server/config/parsers.js";

/** Fake network interfaces. With the real ones, ADVERTISE_ADDRESS=auto would fail on a machine that is offline. */
const INTERFACES = { eth0: [{ address: "10.0.0.1", internal: false }] };

/** Loads the configuration from `env`, and returns the variable and message of the ConfigError that it throws. */
export function fault(env: NodeJS.ProcessEnv): { variable: string; message: string } {
  try {
    loadConfig(env, () => INTERFACES);
  } catch (error) {
    if (error instanceof ConfigError) return { variable: error.variable, message: error.message };
    throw error;
  }
  return { variable: "none", message: "" };
}
