import { ConfigError, DEMO_ADMIN_KEY, secretsOf } from "../../../server/public/basics.js";
import { readKeyList } from "../../../server/public/settings.js";

export interface AdminKeys {
  /** For the nodes' environment. */
  readonly variables: NodeJS.ProcessEnv;
  /** The key that the launcher itself sends. It is only printed if it is `DEMO_ADMIN_KEY`. */
  readonly secret: string;
  /** For the banner. It never contains the user's keys. */
  readonly description: string;
  /** Warnings about keys that grant nothing, which the launcher prints at startup. */
  readonly notices: readonly string[];
}

/**
 * The user's administrator keys, or `DEMO_ADMIN_KEY` if none are set.
 * @throws ConfigError if the list is invalid, or is set but has no key: the launcher needs one to manage its nodes
 */
export function readAdminKeys(env: NodeJS.ProcessEnv): AdminKeys {
  const { keys: own, path, problems } = readKeyList("ADMIN_API_KEYS", env);
  const notices = problems.map(({ problem, remedy }) => `${problem}: ${remedy}.`);
  const source = path === "" ? "ADMIN_API_KEYS" : "ADMIN_API_KEYS_FILE";
  const keys = own.length === 0 ? [DEMO_ADMIN_KEY] : own;
  const [secret] = secretsOf(keys);
  if (secret === undefined) throw new ConfigError(source, notices.join(" "));
  const entries = keys.map((key) => (typeof key === "string" ? key : `${key.name}: ${key.key}`));
  return {
    // A node rejects having both variables.
    variables: { ADMIN_API_KEYS: entries.join(","), ADMIN_API_KEYS_FILE: "" },
    secret,
    description: `administrators send ${own.length === 0 ? `X-API-Key: ${DEMO_ADMIN_KEY}` : `a key from ${source}`}`,
    notices,
  };
}
