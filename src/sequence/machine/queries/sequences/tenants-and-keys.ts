import type { RowRange } from "../../../../raft/machine.js";
import type { KeyHolder } from "../../../state/api-keys.js";
import { ANY, selects, tenantOf, withTenant } from "../../../tenants.js";
import { prefixOfKey, tenantRanges } from "../../codec/row-keys.js";
import type { Reading } from "../../reading.js";

/** The rows read at a time. A tenant's count of sequences stops at this number too. */
const ROWS_PER_SLICE = 1000;
const SLICES_PER_PAGE = 20;

/** The callers that have API keys stored in the cluster. */
export function listKeyHolders({ tables }: Reading): readonly KeyHolder[] {
  return tables.keyRing().holders;
}

interface TenantSearch {
  /** Start after this tenant; "" starts at the first. */
  readonly after: string;
  readonly limit: number;
  /** Only ids that contain this text, in any letter case. */
  readonly search: string;
  /** Only what one of these prefixes or patterns selects. */
  readonly patterns: readonly string[];
}

export interface TenantPage {
  readonly tenants: { readonly tenant: string; readonly suspended: boolean; readonly sequences: number }[];
  /** Pass as `after` for the following page; undefined at the end. A page can be short or empty before the end. */
  readonly next: string | undefined;
}

/**
 * A page of the tenants that have sequences or are suspended, in the order of their sequences. No table lists tenants,
 * so this reads the keys of definitions and suspensions.
 */
export async function listTenants(reading: Reading, query: TenantSearch): Promise<TenantPage> {
  const { limit, patterns } = query;
  const owners = new Set(patterns.map(tenantOf).filter((tenant) => tenant !== ""));
  const tenants: TenantPage["tenants"] = [];
  let slices = 0;
  for (const owner of owners.has(ANY) ? [ANY] : [...owners].sort(compareTenants)) {
    for (let after: string | undefined = query.after; after !== undefined; await reading.pause()) {
      if (++slices > SLICES_PER_PAGE && owner === ANY) return { tenants, next: after };
      const { found, last } = await readTenants(reading, tenantRanges(owner, after), query);
      if (tenants.push(...found) > limit) {
        return { tenants: tenants.slice(0, limit), next: tenants[limit - 1]?.tenant };
      }
      after = last;
    }
  }
  return { tenants, next: undefined };
}

/**
 * Reads one slice of definitions and one of suspensions, and merges them up to the last tenant that both slices cover.
 */
async function readTenants(reading: Reading, ranges: readonly RowRange[], { patterns, search }: TenantSearch) {
  const slices = await Promise.all(ranges.map((range) => readSlice(reading, range)));
  const [definitions, suspensions] = slices.map(({ prefixes }) => prefixes);
  const last: string | undefined = slices.flatMap((slice) => slice.last ?? []).sort(compareTenants)[0];
  const isVisible = (prefix: string) => patterns.some((pattern) => selects(pattern, prefix));
  // Whether the caller may see a suspended tenant that has no visible sequence. A pattern such as *:INV isn't enough:
  // it only reveals the tenants that have that sequence.
  const isAllowed = (tenant: string) => isVisible(withTenant(tenant, ANY)) || patterns.map(tenantOf).includes(tenant);
  const found = [...new Set(slices.flatMap(({ prefixes }) => [...prefixes.keys()]))]
    .filter((tenant) => tenant.toLowerCase().includes(search.toLowerCase()))
    .filter((tenant) => last === undefined || compareTenants(tenant, last) <= 0)
    .sort(compareTenants)
    .map((tenant) => ({
      tenant,
      suspended: suspensions?.has(tenant) === true,
      sequences: definitions?.get(tenant)?.filter(isVisible).length ?? 0,
    }));
  return {
    found: found.filter(({ tenant, suspended, sequences }) => sequences > 0 || (suspended && isAllowed(tenant))),
    last,
  };
}

interface Slice {
  readonly prefixes: ReadonlyMap<string, readonly string[]>;
  /** The last tenant that the slice covers; undefined if it covers the whole range. */
  readonly last: string | undefined;
}

async function readSlice(reading: Reading, range: RowRange): Promise<Slice> {
  const rows = await reading.page({ ...range, limit: ROWS_PER_SLICE });
  const prefixes = new Map<string, string[]>();
  for (const prefix of rows.map(({ key }) => prefixOfKey(key))) {
    if (prefixes.get(tenantOf(prefix))?.push(prefix) === undefined) prefixes.set(tenantOf(prefix), [prefix]);
  }
  // The last tenant's rows may continue, so it is left to the next slice, unless it fills this one.
  const ids = [...prefixes.keys()];
  return { prefixes, last: rows.length < ROWS_PER_SLICE ? undefined : (ids.at(-2) ?? ids[0]) };
}

/** Orders tenants as their rows are stored, where each id is followed by a colon. */
function compareTenants(a: string, b: string): number {
  return a === b ? 0 : `${a}:` < `${b}:` ? -1 : 1;
}
