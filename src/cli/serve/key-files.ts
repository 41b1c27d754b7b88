import type { KeySettings } from "../../api/auth/api-keys.js";
import { loadConfig } from "../../node/config/config.js";
import { ConfigError } from "../../node/config/parsers.js";
import { withSecretFiles } from "../../node/config/secret-files.js";

/** A secret that was replaced in its file is in force within that time. */
const REREAD_MS = 60_000;
const VARIABLES = ["API_KEYS_FILE", "ADMIN_API_KEYS_FILE"] as const;

interface Taker {
  /** Called where the keys are others than before. */
  readonly take: (keys: KeySettings) => void;
  readonly notice: (level: "info" | "warn", message: string) => void;
}

/** Polls API_KEYS_FILE and ADMIN_API_KEYS_FILE, because mounts swap symlinks without triggering a file watcher. */
export class KeyFiles {
  readonly #env: NodeJS.ProcessEnv;
  readonly #taker: Taker;
  #known: string;
  #fault = "";

  /** @param env as the node was started with, the files' content not yet in it */
  constructor(env: NodeJS.ProcessEnv, taker: Taker) {
    this.#env = env;
    this.#taker = taker;
    this.#known = JSON.stringify(keysIn(env));
  }

  /** Until the process ends. */
  watch(): void {
    if (VARIABLES.some((name) => (this.#env[name] ?? "") !== "")) setInterval(() => this.reread(), REREAD_MS).unref();
  }

  reread(): void {
    const { take, notice } = this.#taker;
    try {
      const keys = keysIn(this.#env);
      const text = JSON.stringify(keys);
      this.#fault = "";
      if (text === this.#known) return;
      this.#known = text;
      take(keys);
      notice("info", "the keys in API_KEYS_FILE and ADMIN_API_KEYS_FILE were read again, and are in force");
    } catch (error) {
      if (!(error instanceof ConfigError)) throw error;
      // Once, and not every minute.
      if (error.message !== this.#fault) notice("warn", `the keys before stay in force: ${error.message}`);
      this.#fault = error.message;
    }
  }
}

function keysIn(env: NodeJS.ProcessEnv): KeySettings {
  const { apiKeys: clients, adminApiKeys: admins } = loadConfig(withSecretFiles(env));
  return { clients, admins };
}
