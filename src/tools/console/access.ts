import { ANY, intersect, tenantOf, withTenant } from "../../sequence/public/names.js";
import { mayActAs, type Role } from "../../server/public/api.js";
import type { Cluster } from "../api-calls/responses.js";

/** What the pages show and offer, given the user's key and the chosen tenant. */
export interface Access {
  /** The tenant whose data the pages show. "" shows all tenants, and the sequences that belong to none. */
  readonly tenant: string;
  /** The API key is restricted to this one tenant, so the user can't switch to another. */
  readonly isFixed: boolean;
  /** The API key is restricted to one or more tenants, so the pages for the cluster and its plugins are hidden. */
  readonly isTenantKey: boolean;
  /**
   * The prefix patterns to query, such as "acme:*": the API key's patterns, narrowed to the chosen tenant. "" matches
   * every sequence.
   */
  readonly patterns: readonly [string, ...string[]];
  /** The sites whose numbers the API key may change. Empty if it isn't restricted to sites. */
  readonly sites: readonly string[];
  /**
   * Whether the API key permits an action that needs this role.
   * @param reach "allSites" also requires a key that isn't restricted to sites, "allSequences" one that isn't
   * restricted to prefixes, and "everything" one that has neither restriction
   */
  readonly may: (role: Role, reach?: "allSites" | "allSequences" | "everything") => boolean;
}

export function accessOf(cluster: Cluster | undefined, chosenTenant: string): Access {
  // If the user hasn't signed in, offer every action. The console asks for an API key once a call needs one.
  const permissions = cluster?.caller.principal === "anonymous" ? undefined : cluster?.permissions;
  // `own` is the key's role, which `may` compares with the role that an action needs.
  const { role: own = "administrator", prefixes = [], sites = [] } = permissions ?? {};
  const tenants = [...new Set(prefixes.map(tenantOf))];
  const isTenantKey = tenants.length > 0 && !tenants.includes("");
  const isFixed = isTenantKey && tenants.length === 1 && tenants[0] !== ANY;
  const tenant = isFixed ? tenants.join() : chosenTenant;
  // Narrow each of the key's patterns to the chosen tenant: for acme, *:INV becomes acme:INV. If the key has no
  // patterns, use all of the tenant's sequences.
  const whole = tenant === "" ? "" : withTenant(tenant, ANY);
  const [first = whole, ...others] = new Set(prefixes.flatMap((one) => intersect(one, whole || one) ?? []));
  const restrictions = { allSites: sites, allSequences: prefixes, everything: [...prefixes, ...sites] };
  const may: Access["may"] = (role, reach) => mayActAs(own as Role, role) && !(reach && restrictions[reach].length > 0);
  return { tenant, isFixed, isTenantKey, patterns: [first, ...others], sites, may };
}

/** Completes a name that the user typed: within acme, INV means acme:INV. */
export function inTenant({ tenant }: Access, name: string): string {
  return name === "" || name.includes(":") ? name : withTenant(tenant, name);
}

/**
 * Whether the API key may change the numbers of the counter with this scope key, such as "site=HQ".
 */
export function coversScope({ sites }: Access, scopeKey: string): boolean {
  return sites.length === 0 || sites.some((site) => scopeKey === `site=${site}`);
}

/**
 * Whether the API key may confirm, release or void a number. In a counter that all sites share, its draw's site decides.
 * @param site undefined if it is unknown: the buttons are then offered, and the node decides
 */
export function coversNumber(access: Access, scopeKey: string, site?: string): boolean {
  if (coversScope(access, scopeKey)) return true;
  return !scopeKey.startsWith("site=") && (site === undefined || access.sites.includes(site));
}
