import { loadConfig } from "../../../src/node/config/config.js";
import { ConfigError } from "../../../src/node/config/parsers.js";

/** The variable and the message of the error that an environment causes. */
export function fault(env: NodeJS.ProcessEnv): { variable: string; message: string } {
  try {
    loadConfig(env);
  } catch (error) {
    if (error instanceof ConfigError) return { variable: error.variable, message: error.message };
    throw error;
  }
  return { variable: "none", message: "" };
}
