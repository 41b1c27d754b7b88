export interface TenantFinding {
  readonly kind: "letterCase" | "placeholder";
  readonly tenant: string;
  /** The id that differs from it only in letter case. */
  readonly other?: string;
  /** A whole sentence, with the remedy. */
  readonly message: string;
}

/** The id without what a spreadsheet or a typist easily changes: letter case, punctuation at its ends, and leading zeros. */
export function plainId(id: string): string {
  return id.toLowerCase().replace(/^[._0-]+(?=.)|(?<=.)[._-]+$/g, "");
}

/** How two ids with the same `plainId` differ. */
function describeDifference(id: string, other: string): string {
  if (id.toLowerCase() === other.toLowerCase()) return "letter case";
  return id.replace(/^0+/, "") === other.replace(/^0+/, "") ? "leading zeros" : "punctuation, zeros or letter case";
}

/** The words that programs print for a missing id, alone or at the end of a template such as org_${id}. */
function isPlaceholder(id: string): boolean {
  return /(^|[._-])(undefined|null|NULL|None|NaN|nil)$/.test(id);
}

/**
 * The tenant ids that were probably created by mistake. Each pair that differs in letter case is reported once.
 * @param suspects the ids to check against `tenants`
 * @param drawsAddTenants some shared definition lacks `tenant_required`, so setting it would help
 */
export function tenantFindings(
  tenants: readonly string[],
  suspects = tenants,
  drawsAddTenants = false,
): readonly TenantFinding[] {
  const steps = drawsAddTenants
    ? ", suspend the wrong tenant, and set tenant_required"
    : " and suspend the wrong tenant";
  const remedy = `if that is a mistake, fix the caller${steps}`;
  const suspected = new Set(suspects);
  const spellings = new Map<string, string>();
  for (const tenant of [...tenants.filter((id) => !suspected.has(id)), ...suspected]) {
    if (!spellings.has(tenant.toLowerCase())) spellings.set(tenant.toLowerCase(), tenant);
  }
  return [...suspected].flatMap((tenant): TenantFinding[] => {
    if (isPlaceholder(tenant)) {
      return [{ kind: "placeholder", tenant, message: `the tenant ${tenant} looks like a missing id: ${remedy}` }];
    }
    const other = spellings.get(tenant.toLowerCase()) ?? tenant;
    const message = `the tenants ${other} and ${tenant} differ only in letter case, and count separately: ${remedy}`;
    return other === tenant ? [] : [{ kind: "letterCase", tenant, other, message }];
  });
}

export interface MisspeltTenant {
  readonly tenant: string;
  /** The id that it resembles, and how they differ; absent if it looks like a missing value. */
  readonly like?: { readonly other: string; readonly difference: string };
}

/** Compares ids that are about to get a sequence with each other, and with the known tenants. */
export function misspeltTenants(ids: readonly string[], known: ReadonlySet<string>): readonly MisspeltTenant[] {
  const spellings = new Map<string, string[]>();
  for (const id of new Set([...known, ...ids])) spellings.set(plainId(id), [...(spellings.get(plainId(id)) ?? []), id]);
  return ids.flatMap((tenant): MisspeltTenant[] => {
    if (isPlaceholder(tenant)) return [{ tenant }];
    // A new id is suspect if it resembles any other. An existing id is only suspect if another differs from it just in
    // letter case, because a draw with a typo may have created one of the two tenants.
    const isSuspect = (id: string) => !known.has(tenant) || id.toLowerCase() === tenant.toLowerCase();
    const other = spellings.get(plainId(tenant))?.find((id) => id !== tenant && isSuspect(id));
    return other === undefined ? [] : [{ tenant, like: { other, difference: describeDifference(tenant, other) } }];
  });
}

/** "differs only in letter case from the existing tenant acme" */
export function describeMisspelling({ like }: MisspeltTenant): string {
  if (like === undefined) return "looks like a missing value";
  return `differs only in ${like.difference} from the existing tenant ${like.other}`;
}

/** Why a tenant's sequence isn't created. */
export function misspeltTenantMessage(prefix: string, finding: MisspeltTenant): string {
  const remedy = `correct the id, or create it on purpose with folio tenants add ${finding.tenant}`;
  return `there is no sequence ${prefix}, and ${finding.tenant} ${describeMisspelling(finding)}: ${remedy}`;
}
