import { plainId } from "../../../sequence/public/advice.js";
import {
  ANY,
  localName,
  misspeltTenantMessage,
  misspeltTenants,
  selects,
  tenantOf,
  withTenant,
} from "../../../sequence/public/names.js";
import { isAbsent, listTenants, readDefinition, type TenantPage } from "../../../sequence/public/queries.js";
import type { Backend } from "../backend.js";
import type { Caller } from "../schema/caller.js";
import { PAGE_LIMIT_MAX } from "../schema/fields.js";
import { Problem } from "../schema/problem.js";
import type { EndpointContext } from "./context.js";

// A change of settings, a reset, a close or an import gives a tenant its copy of a shared definition. Under a mistyped
// id, that copy would count from its start, and repeat the real tenant's numbers.

/** @throws Problem NOT_FOUND if a command for this prefix would create a copy, and the tenant's id looks like a mistake */
export async function checkNewTenant(
  prefix: string,
  { backend, caller, writeOptions }: EndpointContext,
  field = "prefix",
): Promise<void> {
  const tenant = tenantOf(prefix);
  if (tenant === "") return;
  const { answer } = await backend.query(readDefinition, { prefix }, "linearizable", writeOptions);
  if (!isAbsent(answer) || answer.copy === undefined) return;
  const problem = newTenantProblem(prefix, await findTenants(backend, caller, plainId(tenant)), field);
  if (problem !== undefined) throw problem;
}

/**
 * The check for an import that creates a copy. Thousands of imports in a row can't each read all tenants, so this only
 * looks up the usual spellings of the id.
 * @throws Problem NOT_FOUND
 */
export async function checkImportedTenant(prefix: string, backend: Backend, caller: Caller): Promise<void> {
  const tenant = tenantOf(prefix);
  const spellings = [tenant, tenant.toLowerCase(), plainId(tenant)].flatMap((id) => [
    id,
    id.toUpperCase(),
    id.charAt(0).toUpperCase() + id.slice(1),
  ]);
  const { readablePrefixes } = caller;
  const patterns = spellings
    .map((id) => withTenant(id, readablePrefixes === undefined ? ANY : localName(prefix)))
    .filter((wanted) => readablePrefixes?.some((pattern) => selects(pattern, wanted)) ?? true);
  const problem = newTenantProblem(prefix, await readTenants(backend, patterns, ""), "prefix");
  if (problem !== undefined) throw problem;
}

/** Why the tenant may not get this copy; undefined if it may. */
export function newTenantProblem(prefix: string, known: ReadonlySet<string>, field: string): Problem | undefined {
  const [finding] = misspeltTenants([tenantOf(prefix)], known);
  if (finding === undefined) return undefined;
  const message = misspeltTenantMessage(prefix, finding);
  return new Problem("NOT_FOUND", message, { errors: [{ field, expected: "a tenant that was added", message }] });
}

/** The tenants that the caller can see, and whose id contains the text in any letter case. This is a local read. */
export function findTenants(backend: Backend, caller: Caller, search: string): Promise<Set<string>> {
  return readTenants(backend, caller.readablePrefixes ?? [withTenant(ANY, ANY)], search);
}

async function readTenants(backend: Backend, patterns: readonly string[], search: string): Promise<Set<string>> {
  const ids = new Set<string>();
  const query = { search, limit: PAGE_LIMIT_MAX, patterns } as const;
  for (let after: string | undefined = ""; after !== undefined; ) {
    const page: TenantPage = (await backend.query(listTenants, { ...query, after }, "local")).answer;
    for (const { tenant } of page.tenants) ids.add(tenant);
    after = page.next;
  }
  return ids;
}
