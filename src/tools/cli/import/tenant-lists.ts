import { ANY, isPattern, isTenant, localName, tenantOf, withTenant } from "../../../sequence/public/names.js";
import type { Api } from "../../api-calls/calls.js";
import { CommandFailure, FORBIDDEN, unless } from "../../api-calls/errors.js";
import { exitCode } from "../../api-calls/exit-code.js";
import { formatKey, parseDefinition } from "../../api-calls/format-history.js";
import { first, items } from "../../api-calls/pages.js";
import type { Definition } from "../../api-calls/responses.js";
import { hasNumber } from "../../lists/match-numbers.js";
import type { ListedNumber } from "../../lists/number-lists/number-list.js";
import { answerFlags } from "../../lists/number-lists/question.js";
import { readDashTwins } from "../../lists/other-formats.js";
import { fileNames, type JoinedList, type ListedSequence, type ReadOptions } from "../../lists/read-files.js";
import { abridge, type Line } from "../../lists/spreadsheet/rows.js";
import { Tally } from "../../lists/tally.js";
import { findMisspeltTenants } from "../../lists/target.js";
import { readList } from "./list-options.js";

/**
 * At most this many of the tenants' own formats are used to find the number column. Each tenant's rows are then parsed
 * with its own format.
 */
const FORMATS_MAX = 20;
export const TENANTS_AT_ONCE = 8;

/** Whether the command is for every tenant in the list. @throws CommandFailure if the prefix and --tenant-column don't fit */
export function isForTenants(prefix: string, { tenantColumn }: ReadOptions): boolean {
  const isForAll = tenantOf(prefix) === ANY && !isPattern(localName(prefix));
  // A pattern must be like '*:INV' and needs --tenant-column. A single prefix may only have that option if it names a
  // tenant, as in acme:INV.
  if (isPattern(prefix) ? isForAll && tenantColumn : !tenantColumn || tenantOf(prefix) !== "") return isForAll;
  const message = "to split a list by tenant, pass both a pattern such as '*:INV' and --tenant-column";
  throw new CommandFailure(exitCode.usage, message);
}

/**
 * An export of INV has no rows if only tenants draw from it, and would agree with Folio without checking any of them.
 * @throws CommandFailure if the prefix is a shared definition that tenants use, and that has issued nothing itself
 */
export async function requireOwnNumbers(client: Api, prefix: string): Promise<void> {
  if (tenantOf(prefix) !== "") return;
  const pattern = withTenant(ANY, prefix);
  // A key that is restricted to this sequence may not list the tenants' copies.
  const copy = await unless(FORBIDDEN, first(items(client, "listSequences", { prefix: pattern, limit: 1 })));
  if (copy === undefined) return;
  if ((await client.call("getStatus", { prefix })).total_generated > 0) return;
  const remedy = `export all tenants' numbers, and compare '${pattern}' with --tenant-column`;
  throw new CommandFailure(exitCode.usage, `only tenants have numbers of ${prefix}: ${remedy}`);
}

/**
 * Reads a list for a pattern such as `*:INV`, and splits it by its tenant column. A tenant has a `problem` if its rows
 * can't be used. If the list is complete, the tenants that it lacks get an empty one.
 * @throws CommandFailure if the list can't be read, or a number has no tenant
 */
export async function readTenantLists<Options extends ReadOptions>(
  client: Api,
  pattern: string,
  paths: readonly string[],
  purpose: Pick<ListedSequence, "usesDocuments" | "earlierEnds" | "isComparison">,
  given: Options,
) {
  const name = localName(pattern);
  const copies = new Map<string, Definition>();
  for await (const copy of items(client, "listSequences", { prefix: pattern })) copies.set(tenantOf(copy.prefix), copy);
  const shared = await readShared(client, name, copies);
  // `earlierEnds` lets the rerun of an unfinished import ignore a column that may hold document ids, as its first run
  // did. If the shared definition requires document ids, we clear it, so that the user is asked about that column.
  const sequence = { ...shared, ...purpose, ...(shared.usesDocuments && { earlierEnds: [] }) };
  const dashTwins = await readDashTwins(client, shared.formats, { tenant: ANY });
  const { list, options } = await readList(paths, { ...sequence, dashTwins }, given);
  const tally = new Tally();
  const { byTenant, emptyLines } = splitRows(list, tally);
  const added = [...byTenant.keys()].filter((tenant) => !copies.has(tenant));
  const problems = await findIdProblems(client, byTenant, added, { name, column: list.columns.tenant ?? "" });
  for (const tenant of options.complete ? copies.keys() : []) if (!byTenant.has(tenant)) byTenant.set(tenant, []);
  const tenants = [...byTenant].map(([tenant, rows]) => {
    const own = { ...list, each: (visit: (row: ListedNumber) => void) => rows.forEach(visit) };
    return { tenant, prefix: withTenant(tenant, name), list: own, problem: problems.get(tenant) };
  });
  const unlisted = [...copies.keys()].filter((tenant) => !byTenant.has(tenant));
  const remarks = [
    ...(emptyLines.length === 0 ? [] : [`without a number: lines ${abridge(emptyLines)}`]),
    ...(unlisted.length === 0 ? [] : [`tenants that aren't in the list (${unlisted.length}): ${abridge(unlisted)}`]),
  ];
  /** Accounts for the whole list, given the tally of each sequence that didn't fail. Call it once. */
  const sumUp = (tallyOf: (prefix: string) => Tally | undefined): Tally => {
    for (const { prefix, list: own } of tenants) {
      const some = tallyOf(prefix);
      if (some === undefined) own.each(({ line }) => tally.leaveOut("rows", "failed", line));
      else tally.include(some);
    }
    return tally;
  };
  return { list: { ...list, notes: [...list.notes, ...remarks] }, options, tenants, unlisted, sumUp };
}

/**
 * The settings for reading the whole list: the shared definition, plus the formats and time zones of the tenants that
 * have changed theirs.
 */
async function readShared(client: Api, name: string, copies: ReadonlyMap<string, Definition>): Promise<ListedSequence> {
  // Tenants may have a sequence that isn't shared, and a key may be restricted to the tenants' sequences.
  const read = client.call("getDefinition", { prefix: name });
  const shared = await unless(copies.size > 0 ? ["NOT_FOUND", "FORBIDDEN"] : [], read);
  const [first, ...others] = [...(shared?.per_tenant ? [shared] : []), ...copies.values()];
  if (first === undefined) {
    const message = `${name} isn't shared with tenants: run folio config set ${name} --per-tenant --tenant-required first`;
    throw new CommandFailure(exitCode.notFound, message);
  }
  const main = parseDefinition(name, first);
  // The tenants' own formats, each once, without the main one.
  const own = new Map(others.map((copy) => parseDefinition(name, copy)).map((format) => [formatKey(format), format]));
  own.delete(formatKey(main));
  const zones = [...copies].filter(([, copy]) => copy.time_zone !== first.time_zone);
  return {
    formats: [main, ...[...own.values()].slice(0, FORMATS_MAX)],
    timeZone: first.time_zone,
    tenantZones: new Map(zones.map(([tenant, copy]) => [tenant, copy.time_zone])),
    usesDocuments: main.documentRequired,
  };
}

function splitRows(list: JoinedList, tally: Tally) {
  const byTenant = new Map<string, ListedNumber[]>();
  const emptyLines: Line[] = [];
  tally.read(list, (row) => {
    const { tenant = "" } = row;
    if (!hasNumber(row, list.mayBeNumber)) emptyLines.push(row.line);
    else if (byTenant.get(tenant)?.push(row) === undefined) byTenant.set(tenant, [row]);
  });
  for (const line of emptyLines) tally.leaveOut("rows", "no_number", line);
  const fail = (problem: string) => new CommandFailure(exitCode.usage, `${fileNames(list)}: ${problem}`);
  // Only a complete list can be without tables.
  if (byTenant.size === 0 && list.tables.length > 0) throw fail("the list contains no numbers");
  // Reject rows without a tenant, as when a spreadsheet names each tenant only in its first row. Ignoring them could
  // drop a tenant's highest number, which Folio would then issue again.
  const unowned = byTenant.get("")?.map(({ line }) => line);
  if (unowned === undefined) return { byTenant, emptyLines };
  const column = list.columns.tenant ?? "";
  const skip = answerFlags({ skip: [`${column}=`] });
  throw fail(
    `column ${column} is empty on lines ${abridge(unowned)}: fill in the tenant, or ignore those rows with ${skip}`,
  );
}

/** Says how to add the other shared sequences that these tenants lack and can't create with a draw. */
export async function missingSequenceLines(client: Api, name: string, tenants: readonly string[]) {
  const lacking = new Set<string>();
  const names: string[] = [];
  for await (const { prefix: other, ...shared } of items(client, "listSequences", { prefix: ANY })) {
    if (other === name || !shared.per_tenant || !shared.tenant_required) continue;
    const copies = new Set<string>();
    const pattern = tenants.length === 1 ? withTenant(tenants[0] ?? "", ANY) : withTenant(ANY, other);
    for await (const { prefix } of items(client, "listSequences", { prefix: pattern })) copies.add(prefix);
    const without = tenants.filter((tenant) => !copies.has(withTenant(tenant, other)));
    for (const tenant of without) lacking.add(tenant);
    if (without.length > 0) names.push(other);
  }
  if (lacking.size === 0) return [];
  const ids = [...lacking];
  const who = ids.length === 1 ? `${ids[0]} can't` : `${ids.length} tenants can't`;
  return [
    `${who} draw from ${abridge(names)} yet. Import those old numbers too, if there are any. Then add what is missing:`,
    `  folio tenants add ${ids.some((id) => id.startsWith("-")) ? "-- " : ""}${ids.join(" ")}`,
  ];
}

/** A misspelt id would become a new tenant, and leave the real one without these numbers. */
async function findIdProblems(
  client: Api,
  byTenant: ReadonlyMap<string, readonly ListedNumber[]>,
  added: readonly string[],
  { name, column }: { readonly name: string; readonly column: string },
) {
  const located = (tenant: string) => {
    const line = byTenant.get(tenant)?.[0]?.line;
    return `${JSON.stringify(tenant.slice(0, 80))} (${line === undefined ? "in Folio" : `line ${line}`})`;
  };
  const problems = new Map<string, string>();
  for (const { tenant, like } of await findMisspeltTenants(client, added)) {
    const what = like ? `and ${located(like.other)} differ only in ${like.difference}` : "looks like a missing value";
    const problem = `tenant ${located(tenant)} ${what}: correct the list, or create each real tenant first with folio tenants add`;
    for (const id of [tenant, like?.other ?? tenant]) problems.set(id, problem);
  }
  for (const tenant of added.filter((id) => !isTenant(id))) {
    const only = answerFlags({ only: [`${column}=${tenant.slice(0, 200)}`] });
    problems.set(
      tenant,
      `${located(tenant)} is not a tenant id; expected 1 to 64 of A-Z a-z 0-9 . _ -, with no leading dot. If it is a company's name, use TENANT:${name} with ${only} instead of the pattern and --tenant-column`,
    );
  }
  return problems;
}
