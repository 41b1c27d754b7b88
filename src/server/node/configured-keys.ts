import type { Logger } from "pino";
import type { ReportProblems } from "../../lib/access-problem.js";
import { ApiKeys, type KeySettings } from "../api/auth/api-keys.js";
import type { KeylessSettings } from "../api/auth/keyless.js";
import type { Config } from "../config/config.js";
import { type KeySource, type KeyVariable, readKeyFile } from "../config/key-lists.js";
import { ConfigError } from "../config/parsers.js";

/** A changed key file takes effect within this time. */
const REREAD_MS = 60_000;

/** The keys from a node's settings, for all its ports. Those in files can change while it runs. */
export class ConfiguredKeys {
  /** The keys that may read metrics and health details; undefined if everyone may. */
  readonly monitors: ApiKeys | undefined;
  readonly #lists: Record<KeyVariable, KeySettings["clients"]>;
  readonly #keyless: KeylessSettings;
  readonly #files: readonly KeySource[];
  readonly #listeners: ((keys: KeySettings) => void)[] = [];
  readonly #logger: Logger;
  readonly #report: ReportProblems;

  constructor(config: Config, logger: Logger, report: ReportProblems) {
    const { apiKeys, adminApiKeys, monitoringKeys, keySources } = config;
    this.#keyless = config;
    this.#lists = { API_KEYS: apiKeys, ADMIN_API_KEYS: adminApiKeys, MONITORING_KEYS: monitoringKeys };
    this.monitors = monitoringKeys.length === 0 ? undefined : new ApiKeys(this.#monitoring);
    this.#files = keySources.filter(({ path }) => path !== "");
    this.#logger = logger;
    this.#report = report;
    for (const { variable, problems } of keySources) report(variable, problems);
  }

  get current(): KeySettings {
    return { clients: this.#lists.API_KEYS, admins: this.#lists.ADMIN_API_KEYS, keyless: this.#keyless };
  }

  get #monitoring(): KeySettings {
    return { clients: this.#lists.MONITORING_KEYS, admins: [], keyless: this.#keyless };
  }

  onChange(listener: (keys: KeySettings) => void): void {
    this.#listeners.push(listener);
  }

  /** Polls the files, because mounts swap symlinks without triggering a file watcher. */
  watch(stopping: AbortSignal): void {
    const timer = setInterval(() => this.reread(), REREAD_MS).unref();
    stopping.addEventListener("abort", () => clearInterval(timer));
  }

  /** Reads each file by itself, so that an unreadable one doesn't keep the removed keys of another alive. */
  reread(): void {
    for (const { variable, path } of this.#files) {
      try {
        const { keys, problems } = readKeyFile(variable, path);
        this.#report(variable, problems);
        if (JSON.stringify(keys) !== JSON.stringify(this.#lists[variable])) this.#replace(variable, keys);
      } catch (error) {
        if (!(error instanceof ConfigError)) throw error;
        const problem = `the previous keys stay in effect: ${error.message.replace(/\.$/, "")}`;
        const remedy = "restore the file before the node restarts; to revoke all its keys, leave it empty";
        this.#report(variable, [{ cause: "key_file_unreadable", problem, remedy }]);
      }
    }
  }

  #replace(variable: KeyVariable, keys: KeySettings["clients"]): void {
    this.#lists[variable] = keys;
    if (variable === "MONITORING_KEYS") this.monitors?.replace(this.#monitoring);
    else for (const listener of this.#listeners) listener(this.current);
    this.#logger.info(`the keys in ${variable}_FILE were reloaded`);
  }
}
