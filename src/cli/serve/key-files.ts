import type { KeySettings } from "../../api/auth/api-keys.js";
import { loadConfig } from "../../node/config/config.js";
import { ConfigError } from "../../node/config/parsers.js";
import { withSecretFiles } from "../../node/config/secret-files.js";

/** A changed key file takes effect within this time. */
const REREAD_MS = 60_000;
const VARIABLES = ["API_KEYS_FILE", "ADMIN_API_KEYS_FILE"] as const;

interface Listener {
  /** Called when the keys have changed. */
  readonly onKeys: (keys: KeySettings) => void;
  readonly notice: (level: "info" | "warn", message: string) => void;
}

/** Polls API_KEYS_FILE and ADMIN_API_KEYS_FILE, because mounts swap symlinks without triggering a file watcher. */
export class KeyFiles {
  readonly #env: NodeJS.ProcessEnv;
  readonly #listener: Listener;
  #known: string;
  #fault = "";

  /** @param env the node's environment at startup, without the files' contents */
  constructor(env: NodeJS.ProcessEnv, listener: Listener) {
    this.#env = env;
    this.#listener = listener;
    this.#known = JSON.stringify(keysIn(env));
  }

  /** Polls until the process exits. */
  watch(): void {
    if (VARIABLES.some((name) => (this.#env[name] ?? "") !== "")) setInterval(() => this.reread(), REREAD_MS).unref();
  }

  reread(): void {
    const { onKeys, notice } = this.#listener;
    try {
      const keys = keysIn(this.#env);
      const text = JSON.stringify(keys);
      this.#fault = "";
      if (text === this.#known) return;
      this.#known = text;
      onKeys(keys);
      notice("info", "the keys in API_KEYS_FILE and ADMIN_API_KEYS_FILE were reloaded");
    } catch (error) {
      if (!(error instanceof ConfigError)) throw error;
      // Log each fault once, not every minute.
      if (error.message !== this.#fault) notice("warn", `the previous keys stay in effect: ${error.message}`);
      this.#fault = error.message;
    }
  }
}

function keysIn(env: NodeJS.ProcessEnv): KeySettings {
  const { apiKeys: clients, adminApiKeys: admins } = loadConfig(withSecretFiles(env));
  return { clients, admins };
}
