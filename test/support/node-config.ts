import { type Config, loadConfig } from "../../src/server/config/config.js";

/** The configuration of a node in the test's process. By default no time zone is chosen, whatever the machine's is. */
export function nodeConfig(env: NodeJS.ProcessEnv): Config {
  return loadConfig({ TIME_ZONE: "local", ...env }, undefined, () => "");
}

/** The same default for a node in its own process. */
export const NO_CHOSEN_ZONE = { TIME_ZONE: "local", TZ: "UTC" };
