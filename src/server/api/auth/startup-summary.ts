import type { ClusterKeys, KeySettings } from "./api-keys.js";
import { secretsOf } from "./caller-name.js";
import { keylessRefusal, LOOPBACK_ONLY } from "./keyless.js";

const CLUSTER_KEY = "a key created with `folio keys`";

/**
 * Describes which calls need a key, for the log at startup, without revealing any key. This is how an operator notices
 * that API_KEYS or ADMIN_API_KEYS is empty by accident.
 */
export function describeKeyRequirements(
  { clients, admins, keyless = LOOPBACK_ONLY }: KeySettings,
  { roles, isClosed }: Pick<ClusterKeys, "roles" | "isClosed">,
  hasTokens: boolean,
): string {
  const token = hasTokens ? ["a token"] : [];
  const clientAlternatives = [...(isClosed ? [CLUSTER_KEY] : []), ...token].join(" or ");
  const administratorAlternatives = [...(roles.has("administrator") ? [CLUSTER_KEY] : []), ...token].join(" or ");
  const otherwise = keylessRefusal(keyless, undefined) === undefined ? "no API key" : "an administrator's key";
  const forClients =
    clients.length === 0
      ? `client calls need ${clientAlternatives || otherwise} (API_KEYS is empty)`
      : `client calls need an API key (${describeKeys(clients)} in API_KEYS)`;
  const forAdministrators =
    admins.length === 0
      ? `administrator calls ${administratorAlternatives === "" ? "are disabled" : `need ${administratorAlternatives}`} (ADMIN_API_KEYS is empty)`
      : `administrator calls need one of ${describeKeys(admins)} in ADMIN_API_KEYS`;
  return `${forClients}; ${forAdministrators}`;
}

/** Includes the clients' names, so that a missing name is noticed. */
function describeKeys(keys: KeySettings["clients"]): string {
  const names = new Set(keys.flatMap((key) => (typeof key === "string" ? [] : [key.name])));
  const count = secretsOf(keys).length;
  return names.size === 0 ? String(count) : `${count}, with the names ${[...names].join(", ")},`;
}
