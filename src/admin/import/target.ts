import { type TenantFinding, tenantFindings } from "../../sequence/tenant-typos.js";
import { tenantOf } from "../../sequence/tenants.js";
import { findTenants, type Reader } from "../audit-reader.js";
import { CommandFailure } from "../errors.js";
import { exitCode } from "../exit-code.js";
import { parseDefinition, readConfig } from "../format-history.js";
import { localDayReader } from "../number-lists/date-column.js";
import type { Body } from "../responses.js";
import { usesDocuments } from "./issued-numbers.js";
import type { ListedSequence } from "./read-files.js";

/** The sequence to import into. */
export interface Target extends ListedSequence {
  readonly config: Body<"getDefinition">;
  /** YYYY-MM-DD, in its time zone. */
  readonly today: string;
}

export async function readTarget(client: Reader, prefix: string): Promise<Target> {
  const config = await readConfig(client, prefix);
  const { time_zone: timeZone } = config;
  return { config, formats: [parseDefinition(prefix, config)], timeZone, today: localDayReader(timeZone)(Date.now()) };
}

/** Reads and checks the target of an import into a single sequence. `notes` come first in its preview. */
export async function readSingleTarget(client: Reader, prefix: string) {
  const target = await readTarget(client, prefix);
  const { config } = target;
  const warnings = await checkNewSequence(client, config);
  const notes = config.version === 0 ? [`This import creates ${prefix} from the shared definition.`, ...warnings] : [];
  return { ...target, usesDocuments: config.document_required || (await usesDocuments(client, prefix)), notes };
}

/** Compares ids that are about to get a sequence with each other, and with all tenants that the caller can see. */
export async function findMisspeltTenants(client: Reader, ids: readonly string[]): Promise<readonly TenantFinding[]> {
  if (ids.length === 0) return [];
  const known = (await findTenants(client, { search: ids.length === 1 ? ids[0] : undefined })).map((one) => one.tenant);
  return tenantFindings(known, ids);
}

/**
 * Checks a sequence before an import or a reset, which create it if its version is 0. A misspelt id would become a new
 * tenant, and the real one would repeat its old numbers.
 * @returns a warning if this brings back a deleted sequence
 * @throws CommandFailure if it would be created, and the tenant's id looks like a mistake
 */
export async function checkNewSequence(client: Reader, config: Body<"getDefinition">): Promise<readonly string[]> {
  const { prefix, version, was_deleted: wasDeleted } = config;
  if (version !== 0) return [];
  const tenant = tenantOf(prefix);
  const [finding] = await findMisspeltTenants(client, [tenant]);
  if (finding === undefined) {
    return wasDeleted
      ? [`Warning: ${prefix} was deleted. Unless it continues after its last number, numbers repeat.`]
      : [];
  }
  const what =
    finding.other === undefined
      ? "looks like a missing value"
      : `differs only in letter case from the existing tenant ${finding.other}`;
  const remedy = `correct the id, or create it on purpose with folio tenants add ${tenant}`;
  throw new CommandFailure(exitCode.notFound, `there is no sequence ${prefix}, and ${tenant} ${what}: ${remedy}`);
}
