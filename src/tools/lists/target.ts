import { plainId } from "../../sequence/public/advice.js";
import { type MisspeltTenant, misspeltTenantMessage, misspeltTenants, tenantOf } from "../../sequence/public/names.js";
import type { Api } from "../api-calls/calls.js";
import { CommandFailure } from "../api-calls/errors.js";
import { exitCode } from "../api-calls/exit-code.js";
import { parseDefinition, readConfig, readFormats } from "../api-calls/format-history.js";
import { collect, items } from "../api-calls/pages.js";
import type { Body } from "../api-calls/responses.js";
import { readToday } from "../api-calls/today.js";
import { deletedWarning } from "./deleted.js";
import { readDashTwins } from "./other-formats.js";
import type { ListedSequence } from "./read-files.js";
import { readDocumentUse } from "./reconciling/issued-numbers.js";

/** The sequence to import into. */
export interface Target extends ListedSequence {
  readonly config: Body<"getDefinition">;
  /** The cluster's day in the sequence's time zone, as YYYY-MM-DD. */
  readonly today: string;
}

export async function readTarget(client: Api, prefix: string): Promise<Target> {
  const config = await readConfig(client, prefix);
  const { day: today, timeZone } = await readToday(client, config);
  return { config, formats: [parseDefinition(prefix, config)], timeZone, today };
}

/** Reads and checks the target of an import into a single sequence. `notes` come first in its preview. */
export async function readSingleTarget(client: Api, prefix: string) {
  const target = await readTarget(client, prefix);
  const { config } = target;
  const warnings = [...(await checkNewSequence(client, config)), ...(await checkShared(client, config))];
  const notes = [...creationLines(config), ...warnings];
  const documentUse = config.document_required ? { usesDocuments: true } : await readDocumentUse(client, prefix);
  const dashTwins = await readDashTwins(client, target.formats, { withEarlier: true });
  return { ...target, ...documentUse, dashTwins, notes, warnings };
}

/** Reads the sequence that a list is compared with. */
export async function readComparedSequence(client: Api, prefix: string): Promise<ListedSequence> {
  const sequence = await readFormats(client, prefix);
  return { ...sequence, dashTwins: await readDashTwins(client, sequence.formats), isComparison: true };
}

export function creationLines({ prefix, version }: Target["config"]): readonly string[] {
  return version === 0 ? [`This import creates ${prefix} from the shared definition.`] : [];
}

/**
 * Warns about an import into a shared definition that has issued no numbers itself, such as INV instead of acme:INV.
 * The list probably belongs to tenants, whose own counters wouldn't move, so they would repeat its numbers.
 * @throws CommandFailure if the definition can only be used with a tenant
 */
export async function checkShared(client: Api, config: Target["config"]): Promise<readonly string[]> {
  const { prefix, per_tenant: isShared, tenant_required: isRequired } = config;
  if (!isShared || (await client.call("getStatus", { prefix })).total_generated > 0) return [];
  const remedy = `run folio import '*:${prefix}' FILE --tenant-column COLUMN, or import one tenant's list into TENANT:${prefix}`;
  const problem = `${prefix} is a shared definition, and tenants don't continue after its numbers`;
  if (isRequired) throw new CommandFailure(exitCode.usage, `${problem}: ${remedy}`);
  return [`Warning: ${problem}. If the list belongs to tenants, ${remedy}.`];
}

/** Compares ids that are about to get a sequence with each other, and with all tenants that the caller can see. */
export async function findMisspeltTenants(client: Api, ids: readonly string[]): Promise<readonly MisspeltTenant[]> {
  const [first, second] = ids;
  if (first === undefined) return [];
  // `plainId` reduces an id to what its likely misspellings have in common. For a single id, a search for that is
  // enough; for several, all tenants are read.
  const found = items(client, "listTenants", { search: second === undefined ? plainId(first) : undefined });
  const known = new Set((await collect(found)).entries.map(({ tenant }) => tenant));
  return misspeltTenants(ids, known);
}

/**
 * Checks a sequence before an import or a reset, which create it if its version is 0. A misspelt id would become a new
 * tenant, and the real one would repeat its old numbers.
 * @returns a warning if this brings back a deleted sequence
 * @throws CommandFailure if it would be created, and the tenant's id looks like a mistake
 */
export async function checkNewSequence(client: Api, config: Body<"getDefinition">): Promise<readonly string[]> {
  const { prefix, version, was_deleted: wasDeleted } = config;
  if (version !== 0) return [];
  const [finding] = await findMisspeltTenants(client, [tenantOf(prefix)]);
  if (finding === undefined) return wasDeleted ? [await deletedWarning(client, prefix)] : [];
  throw new CommandFailure(exitCode.notFound, misspeltTenantMessage(prefix, finding));
}
