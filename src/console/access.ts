import type { Cluster } from "../admin/responses.js";
import { mayActAs, type Role } from "../api/auth/roles.js";
import { ANY, intersect, tenantOf, withTenant } from "../sequence/tenants.js";

/** What the pages show and offer, given the user's key and the chosen tenant. */
export interface Access {
  /** "": all tenants, and the sequences without one. */
  readonly tenant: string;
  /** The key belongs to this tenant alone. */
  readonly isFixed: boolean;
  /** The key belongs to one or more tenants, so the cluster and its plugins are not its concern. */
  readonly isTenantKey: boolean;
  /** The values of `prefix` that together cover what the pages show. "" stands for everything. */
  readonly patterns: readonly [string, ...string[]];
  /** The only sites that the key can change; empty: all. */
  readonly sites: readonly string[];
  /** @param reach what the action changes, if it is more than one site's numbers */
  readonly may: (role: Role, reach?: "allSites" | "everything") => boolean;
}

export function accessOf(cluster: Cluster | undefined, chosenTenant: string): Access {
  // Without a key everything is offered, and the console asks for one when it is needed.
  const permissions = cluster?.caller.principal === "anonymous" ? undefined : cluster?.permissions;
  const { role: own = "administrator", prefixes = [], sites = [] } = permissions ?? {};
  const tenants = [...new Set(prefixes.map(tenantOf))];
  const isTenantKey = tenants.length > 0 && !tenants.includes("");
  const isFixed = isTenantKey && tenants.length === 1 && tenants[0] !== ANY;
  const tenant = isFixed ? tenants.join() : chosenTenant;
  const whole = tenant === "" ? "" : withTenant(tenant, ANY);
  const [first = whole, ...others] = new Set(prefixes.flatMap((one) => intersect(one, whole || one) ?? []));
  const restrictions = { allSites: sites, everything: [...prefixes, ...sites] };
  const may: Access["may"] = (role, reach) => mayActAs(own as Role, role) && !(reach && restrictions[reach].length > 0);
  return { tenant, isFixed, isTenantKey, patterns: [first, ...others], sites, may };
}

/** Completes a name that the user typed: within acme, INV means acme:INV. */
export function inTenant({ tenant }: Access, name: string): string {
  return name === "" || name.includes(":") ? name : withTenant(tenant, name);
}

/** Whether the key covers the numbers of this counter. A number only belongs to a site that has its own counter. */
export function coversScope({ sites }: Access, scopeKey: string): boolean {
  return sites.length === 0 || sites.some((site) => scopeKey === `site=${site}`);
}
