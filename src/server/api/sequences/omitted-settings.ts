import {
  type Definition,
  EMPTY_SCOPE,
  reusesAsSample,
  type SettingChange,
  SITES_SEQUENCE,
} from "../../../sequence/public/definitions.js";
import { localName, tenantOf } from "../../../sequence/public/names.js";
import { isAbsent, readDefinition, readStatus } from "../../../sequence/public/queries.js";
import type { Configure } from "../../../sequence/public/requests.js";
import type { Backend } from "../backend.js";
import { invalidFields, type Problem } from "../schema/problem.js";
import { omitsTenantRequired, withTenantDefault } from "./tenant-default.js";

// A change normally keeps the settings that it omits. In two cases, that would let a number be issued twice.

type Change = Pick<Configure, "prefix" | "change">;

const FORMAT_SETTINGS = ["template", "padding", "separator"] as const;

/** Whether `completeChange` could alter or reject the change. If not, it needs no stored definition. */
export function mayBeIncomplete({ prefix, change }: Change): boolean {
  return (
    omitsTenantRequired(change) || (localName(prefix) === SITES_SEQUENCE && formatWithoutGapPolicy(change).length > 0)
  );
}

function formatWithoutGapPolicy(change: SettingChange) {
  return change.gapPolicy === undefined ? FORMAT_SETTINGS.filter((name) => change[name] !== undefined) : [];
}

/**
 * Adds the default of `tenant_required`. This is a local read, so make a linearizable one first.
 * @param stored the definition before the change; undefined if the change creates it
 * @returns a Problem if the caller has to choose a setting that it omitted
 */
export async function completeChange(
  backend: Backend,
  { prefix, change }: Change,
  stored: Definition | undefined,
  fieldName: (field: string) => string,
): Promise<Configure["change"] | Problem> {
  const base = stored ?? (await copyOfShared(backend, prefix));
  if (base && reusesAsSample(base) && formatWithoutGapPolicy(change).some((name) => change[name] !== base[name])) {
    const reason = `${prefix} reuses released numbers, as the sample does, so a change of its format must also set gap_policy`;
    return choiceNeeded(fieldName("gapPolicy"), reason, "keep to issue each number only once, or reuse");
  }
  if (stored === undefined) return withTenantDefault(change);
  // Apply rejects `per_tenant` on a tenant's own sequence, with a clearer message.
  if (stored.perTenant || !omitsTenantRequired(change) || tenantOf(prefix) !== "") return change;
  const { answer } = await backend.query(readStatus, { prefix, scope: EMPTY_SCOPE }, "local");
  if (isAbsent(answer) || answer.totalGenerated === 0) return withTenantDefault(change);
  // The default would stop the callers that draw from it without a tenant.
  const reason = `${prefix} has issued numbers, so a change that turns on per_tenant must also set tenant_required`;
  const expected =
    "true to allow only tenants that were added, or false to allow draws without a tenant and for any tenant, even a mistyped one";
  return choiceNeeded(fieldName("tenantRequired"), reason, expected);
}

/** The settings that a tenant's new sequence starts from; undefined if no per-tenant definition has its name. */
async function copyOfShared(backend: Backend, prefix: string): Promise<Definition | undefined> {
  if (tenantOf(prefix) === "") return undefined;
  const { answer } = await backend.query(readDefinition, { prefix }, "local");
  return isAbsent(answer) ? answer.copy : undefined;
}

function choiceNeeded(field: string, reason: string, expected: string): Problem {
  return invalidFields([{ field, expected, message: `${reason}: ${expected}` }]);
}
