import { loadConfig } from "../../../src/node/config/config.js";
import { ConfigError } from "../../../src/node/config/parsers.js";

/** Fixed, because ADVERTISE_ADDRESS=auto would cause another error on a machine that is offline. */
const INTERFACES = { eth0: [{ address: "10.0.0.1", internal: false }] };

/** The variable and the message of the error that an environment causes. */
export function fault(env: NodeJS.ProcessEnv): { variable: string; message: string } {
  try {
    loadConfig(env, () => INTERFACES);
  } catch (error) {
    if (error instanceof ConfigError) return { variable: error.variable, message: error.message };
    throw error;
  }
  return { variable: "none", message: "" };
}
