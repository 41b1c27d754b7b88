import { allTenants, getOrShared, type Reader } from "../../admin/audit-reader.js";
import { CommandFailure, errorCode } from "../../admin/errors.js";
import { exitCode } from "../../admin/exit-code.js";
import { segment } from "../../client/rest/path-segment.js";
import { type TenantFinding, tenantFindings } from "../../sequence/tenant-typos.js";
import { tenantOf } from "../../sequence/tenants.js";

/** Compares ids that are about to get a sequence with each other, and with all tenants that the caller can see. */
export async function findMisspeltTenants(client: Reader, ids: readonly string[]): Promise<readonly TenantFinding[]> {
  if (ids.length === 0) return [];
  const known: string[] = [];
  for await (const tenant of allTenants(client)) known.push(tenant);
  return tenantFindings(known, ids);
}

/**
 * A misspelt id would become a new tenant, and the real one would repeat its old numbers.
 * @returns whether an import or a reset would create the sequence
 * @throws CommandFailure if it would, and the tenant's id looks like a mistake
 */
export async function checkNewSequence(client: Reader, prefix: string): Promise<boolean> {
  const tenant = tenantOf(prefix);
  if (tenant === "") return false;
  // The command itself reports these errors.
  const config = await getOrShared<"getDefinition">(client, prefix, `/config/${segment(prefix)}`).catch(
    (error: unknown) =>
      ["NOT_FOUND", "VALIDATION_ERROR"].includes(errorCode(error)) ? undefined : Promise.reject(error),
  );
  if (config?.version !== 0) return false;
  const [finding] = await findMisspeltTenants(client, [tenant]);
  if (finding === undefined) return true;
  const what =
    finding.other === undefined
      ? "looks like a missing value"
      : `differs only in letter case from the existing tenant ${finding.other}`;
  const remedy = `correct the id, or create it on purpose with folio tenants add ${tenant}`;
  throw new CommandFailure(exitCode.notFound, `there is no sequence ${prefix}, and ${tenant} ${what}: ${remedy}`);
}
