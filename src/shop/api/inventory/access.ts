import type { FastifyRequest } from "fastify";
import { ApiKeys, type KeySettings } from "../../../server/api/auth/api-keys.js";
import {
  type CallSource,
  DEMO_KEY,
  isWellKnownKey,
  keylessRefusal,
  LOOPBACK_ONLY,
  secretNeeded,
} from "../../../server/api/auth/keyless.js";
import type { Role } from "../../../server/api/auth/roles.js";
import type { CheckOptions, ClusterCallers } from "../../../server/api/rest/hooks/cluster-auth.js";
import { callSource } from "../../../server/api/rest/request-context.js";
import { Problem } from "../../../server/api/schema/problem.js";

const ADMIN_KEY_PREFIX = "admin-";

/**
 * Checks the keys of the inventory ports, where administrators' and clients' keys are separate. Without ADMIN_API_KEYS,
 * keys in API_KEYS that start with `admin-` are administrators'.
 */
export class StockAccess {
  /** The configured client keys; undefined if there are none. */
  #configured: ApiKeys | undefined;
  readonly #preset = keysOf([DEMO_KEY]);
  readonly #areKeysMandatory: () => boolean;
  #keyless = LOOPBACK_ONLY;
  /** undefined if no administrator key is configured. */
  #administrators: ApiKeys | undefined;
  #hasAdminKeys = false;

  /** @param areKeysMandatory whether the node requires keys or tokens; until it does, clients send `DEMO_KEY` */
  constructor(keys: KeySettings, areKeysMandatory: () => boolean = () => false) {
    this.#areKeysMandatory = areKeysMandatory;
    this.replace(keys);
  }

  replace({ clients, admins, keyless = LOOPBACK_ONLY }: KeySettings): void {
    this.#keyless = keyless;
    this.#configured = clients.length === 0 ? undefined : keysOf(clients);
    this.#hasAdminKeys = admins.length > 0;
    const administrators = this.#hasAdminKeys ? admins : clients.filter(isAdminKey);
    this.#administrators = administrators.length === 0 ? undefined : keysOf(administrators);
  }

  /** Rejects a caller who can't have sent a secret, unless the node would serve it without a key. @throws Problem */
  requireSecret(key: string | undefined, source: CallSource): void {
    const reason = keylessRefusal(this.#keyless, source);
    if (reason === undefined) return;
    const isConfigured = [this.#configured, this.#administrators].some((keys) => keys?.authorise(key, "drawer").ok);
    // If the node has client keys, an unknown key is rejected anyway, and ALLOW_ANONYMOUS wouldn't help.
    const hasClientKeys = this.#configured !== undefined || this.#areKeysMandatory();
    const lacksSecret = isConfigured ? isWellKnownKey(key) : !hasClientKeys;
    if (lacksSecret) throw new Problem("UNAUTHENTICATED", secretNeeded(key, reason));
  }

  /** @returns the caller's name @throws Problem */
  caller(key: string | undefined): string {
    if (this.#configured === undefined && this.#areKeysMandatory()) {
      throw new Problem(
        "UNAUTHENTICATED",
        "this request requires an API key from API_KEYS, one created with `folio keys`, or a token",
      );
    }
    const authorisation = (this.#configured ?? this.#preset).authorise(key, "drawer");
    if (authorisation.ok) return authorisation.principal;
    throw new Problem("UNAUTHENTICATED", authorisation.refusal.detail);
  }

  /** Accepts a client's or an administrator's key. @returns the reader's name @throws Problem */
  reader(key: string | undefined): string {
    const administrator = key === undefined ? undefined : this.#administrators?.authorise(key, "drawer");
    return administrator?.ok === true ? administrator.principal : this.caller(key);
  }

  /** Whether the key is in ADMIN_API_KEYS. A client's key that starts with `admin-` only administers stock. */
  isAdministrator(key: string | undefined): boolean {
    return this.#hasAdminKeys && this.#administrators?.authorise(key, "drawer").ok === true;
  }

  /** @returns the administrator's name @throws Problem */
  administrator(key: string | undefined): string {
    if (key === undefined || key === "")
      throw new Problem("UNAUTHENTICATED", "this request requires an API key in X-API-Key");
    const authorisation = this.#administrators?.authorise(key, "drawer");
    if (authorisation?.ok === true) return authorisation.principal;
    throw new Problem("FORBIDDEN", "this request requires an administrator key");
  }
}

export interface KnownCallers {
  readonly access: StockAccess;
  /** Verifies the cluster's own keys and tokens; undefined if this port doesn't accept them. */
  readonly callers?: ClusterCallers | undefined;
}

/**
 * Identifies the caller and sets `request.principal`. It tries tokens and the keys created with `folio keys` first, and
 * then the keys in API_KEYS and ADMIN_API_KEYS.
 * @param defaultKey the key to assume if the request has none
 * @throws Problem
 */
export async function authenticate(
  request: FastifyRequest,
  { access, callers }: KnownCallers,
  { needed, defaultKey, ...check }: CheckOptions & { readonly needed: Role; readonly defaultKey?: string | undefined },
): Promise<void> {
  const { authorization, "x-api-key": sent } = request.headers;
  const key = typeof sent === "string" ? sent : defaultKey;
  const known = await callers?.find({ authorization, key }, needed, check);
  if (known === undefined) access.requireSecret(key, callSource(request));
  request.keyId = known?.keyId;
  request.isAdministrator = known === undefined ? access.isAdministrator(key) : known.isAdministrator === true;
  // Maps the role that the route needs to the method of StockAccess that checks for it.
  const methods = {
    reader: "reader",
    drawer: "caller",
    operator: "administrator",
    administrator: "administrator",
  } as const;
  request.principal = known?.principal ?? access[methods[needed]](key);
}

type Keys = KeySettings["clients"];

function isAdminKey(key: Keys[number]): boolean {
  return (typeof key === "string" ? key : key.key).startsWith(ADMIN_KEY_PREFIX);
}

/**
 * Builds a set of keys that is used only to test whether a key is in it. Every key is registered as a client's, even an
 * administrator's, which is why all lookups in `StockAccess` ask for the clients' role, "drawer".
 */
function keysOf(clients: Keys): ApiKeys {
  return new ApiKeys({ clients, admins: [] });
}
