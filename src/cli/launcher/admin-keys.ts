import { NO_SECRET } from "../../api/auth/caller-name.js";
import { readKeyList } from "../../config/key-lists.js";
import { ConfigError } from "../../config/parsers.js";

/** Not a secret: the banner prints it, and a local cluster only listens on loopback. */
export const adminKey = "admin-demo";

export interface AdminKeys {
  /** For the nodes' environment. */
  readonly variables: NodeJS.ProcessEnv;
  /** For the banner. It never contains the user's keys. */
  readonly description: string;
  /** Warnings about invalid or doubtful keys, which the launcher prints at startup. */
  readonly notices: readonly string[];
}

/** The user's administrator keys, and `adminKey`, which the launcher and users' scripts rely on. */
export function readAdminKeys(env: NodeJS.ProcessEnv): AdminKeys {
  const { keys, path, notices } = readOwnKeys(env);
  const own = keys
    .filter((key) => key !== NO_SECRET)
    .map((key) => (typeof key === "string" ? key : `${key.name}: ${key.key}`));
  const source = path === "" ? "ADMIN_API_KEYS" : "ADMIN_API_KEYS_FILE";
  return {
    // The launcher calls the nodes with the first key. A node rejects having both variables.
    variables: { ADMIN_API_KEYS: [adminKey, ...own].join(","), ADMIN_API_KEYS_FILE: "" },
    description:
      own.length === 0
        ? `administrators send X-API-Key: ${adminKey}`
        : `administrators send a key from ${source}. ${adminKey} still works, for scripts`,
    notices,
  };
}

/** An invalid list doesn't stop the cluster, because releases before 0.20.0 started with any value. */
function readOwnKeys(env: NodeJS.ProcessEnv) {
  try {
    const { keys, path, problems } = readKeyList("ADMIN_API_KEYS", env);
    return { keys, path, notices: problems.map(({ problem, remedy }) => `${problem}: ${remedy}.`) };
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    return { keys: [], path: "", notices: [`${error.message} Only ${adminKey} works until you correct that.`] };
  }
}
