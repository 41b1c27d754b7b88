import type { SettingChange } from "../../../sequence/public/definitions.js";

// A definition that becomes per-tenant requires its tenants to be added, so that a mistyped tenant gets no numbers. The
// default is filled in before a command is proposed, because apply must keep reading an omitted setting as "unchanged".

/** Whether the change has `per_tenant`, but doesn't say whether tenants must be added first. */
export function omitsTenantRequired({ perTenant, tenantRequired }: SettingChange): boolean {
  return perTenant === true && tenantRequired === undefined;
}

/** Completes a change of a sequence that doesn't exist yet, or isn't per-tenant yet. */
export function withTenantDefault<Change extends SettingChange>(change: Change): Change {
  return omitsTenantRequired(change) ? { ...change, tenantRequired: true } : change;
}
