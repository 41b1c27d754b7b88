// The sequences that `folio finish-restore --except` leaves unchecked.

import { ANY, intersect, selects, withTenant } from "../../../sequence/public/names.js";
import type { Body } from "../../api-calls/responses.js";

export type ListedDefinition = Body<"listSequences">["sequences"][number];

export function isSelected(patterns: readonly string[], prefix: string): boolean {
  return patterns.some((pattern) => selects(pattern, prefix));
}

/**
 * The excepted sequences that may have begun a counter after the backup, as in "POS: a site". The restore doesn't know
 * such a counter, and no list brings it back.
 */
export function possibleRestarts(patterns: readonly string[], known: readonly ListedDefinition[]): readonly string[] {
  const prefixes = new Set(known.map(({ prefix }) => prefix));
  return known.flatMap(({ prefix, scope, reset_rule: resetRule, per_tenant: isShared }) => {
    const copies = isShared ? patterns.flatMap((pattern) => intersect(pattern, withTenant(ANY, prefix)) ?? []) : [];
    const ofTenants = [...new Set(copies)].filter((copy) => !prefixes.has(copy)).map((copy) => `${copy}: a tenant`);
    // The restore protects the periods up to today, but a document may have been dated in any other.
    const kinds = [scope !== "global" && `a ${scope.replace("_", " ")}`, resetRule !== "never" && "a period"];
    const own = isSelected(patterns, prefix) ? kinds.filter(Boolean).join(" or ") : "";
    return own === "" ? ofTenants : [`${prefix}: ${own}`, ...ofTenants];
  });
}
