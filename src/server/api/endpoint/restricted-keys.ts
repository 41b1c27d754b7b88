import type { Consistency } from "../../../lib/administration.js";
import type { Definition } from "../../../sequence/public/definitions.js";
import { intersect, isPattern, selects, sortKey, tenantOf } from "../../../sequence/public/names.js";
import { type DefinitionListing, isAbsent, listDefinitions, readDefinition } from "../../../sequence/public/queries.js";
import { CLUSTER_KINDS } from "../../../sequence/public/reports.js";
import { ANONYMOUS } from "../auth/api-keys.js";
import type { Backend } from "../backend.js";
import { Problem } from "../schema/problem.js";

interface RestrictedCaller {
  readonly principal: string;
  /** The sequences that its key is restricted to; undefined: no restriction. */
  readonly readablePrefixes?: readonly string[] | undefined;
  readonly isAdministrator?: boolean;
}

/** What a request concerns. The values haven't been validated yet. */
interface CallSubject {
  /** The sequences that the request names. undefined and "" don't count. */
  readonly named: () => readonly unknown[];
  /** The sequence that applies if the request names none; undefined: all of them. */
  readonly preset?: string | undefined;
  /** The audit record kind being requested. */
  readonly kind?: unknown;
  readonly isChange: boolean;
}

const CLUSTER_RECORD_KINDS: ReadonlySet<unknown> = new Set(["cluster", ...CLUSTER_KINDS]);

export function mayRead({ readablePrefixes }: Pick<RestrictedCaller, "readablePrefixes">, prefix: unknown): boolean {
  return readablePrefixes?.some((one) => typeof prefix === "string" && selects(one, prefix)) !== false;
}

/** Whether the key or token only covers sequences of tenants, and so belongs to a customer rather than to the cluster's owner. */
export function isOfTenants({ readablePrefixes }: Pick<RestrictedCaller, "readablePrefixes">): boolean {
  return readablePrefixes?.every((one) => tenantOf(one) !== "") === true;
}

/**
 * Returns the error for a tenant's key or token that calls a plugin, or undefined for other callers. A plugin doesn't
 * separate its data by tenant, so the tenant would see other callers' data.
 */
export function tenantProblem({ principal, readablePrefixes }: RestrictedCaller): Problem | undefined {
  if (readablePrefixes === undefined || !isOfTenants({ readablePrefixes })) return undefined;
  const message = `${principal} is restricted to ${readablePrefixes.join(", ")}, and tenants can only use sequences`;
  return new Problem("FORBIDDEN", message, { principal });
}

/** Extracts the prefix from a reservation id. */
export function reservedPrefix(id: unknown): unknown {
  return typeof id === "string" ? id.split("~", 1)[0] : undefined;
}

/** Checks a request against the key's restrictions. @returns undefined if it is allowed */
export function checkRestrictions(
  caller: RestrictedCaller,
  { named, preset, kind, isChange }: CallSubject,
): Problem | undefined {
  const { readablePrefixes, principal } = caller;
  if (readablePrefixes !== undefined) {
    const limit = `the API key ${principal} is restricted to ${readablePrefixes.join(", ")}`;
    const prefixes = named().filter((prefix) => prefix !== undefined && prefix !== "");
    if (prefixes.length === 0 && preset !== undefined) prefixes.push(preset);
    if (prefixes.length === 0) return new Problem("FORBIDDEN", `${limit}: set prefix to one of these`, { principal });
    const denied = prefixes.find((prefix) => !mayRead(caller, prefix));
    if (denied !== undefined) {
      const message = `${limit}, and can't ${isChange ? "change" : "read"} ${String(denied)}`;
      const errors = [{ field: "prefix", expected: `one of ${readablePrefixes.join(", ")}`, message }];
      return new Problem("FORBIDDEN", message, { principal, errors });
    }
  }
  return CLUSTER_RECORD_KINDS.has(kind) ? clusterProblem(caller) : undefined;
}

/** Records of keys and members reveal who has which key, so they are for administrators only. */
function clusterProblem({ principal, isAdministrator = false }: RestrictedCaller): Problem | undefined {
  if (isAdministrator) return undefined;
  const code = principal === ANONYMOUS ? "UNAUTHENTICATED" : "FORBIDDEN";
  return new Problem(code, "reading cluster-level audit records requires an administrator key", { principal });
}

/** A page of the sequences that the caller may see. */
export async function visibleDefinitions(
  { readablePrefixes }: Pick<RestrictedCaller, "readablePrefixes">,
  backend: Backend,
  page: DefinitionListing,
  consistency: Consistency,
): Promise<{ readonly definitions: readonly Definition[]; readonly next?: string | undefined }> {
  const { after, limit, start = "", pattern: wanted } = page;
  const read = async (pattern: string | undefined) => {
    if (pattern === undefined || isPattern(pattern)) {
      const { answer } = await backend.query(listDefinitions, { ...page, pattern }, consistency);
      return answer;
    }
    const { answer } = await backend.query(readDefinition, { prefix: pattern }, consistency);
    const isOnPage = sortKey(pattern) > sortKey(after) && sortKey(pattern).startsWith(sortKey(start));
    return { definitions: !isAbsent(answer) && isOnPage ? [answer.definition] : [], next: undefined };
  };
  if (readablePrefixes === undefined) return read(wanted);
  const allowed = readablePrefixes.flatMap((one) => (wanted === undefined ? one : (intersect(one, wanted) ?? [])));
  const pages = await Promise.all(allowed.map(read));
  const found = new Map(pages.flatMap(({ definitions }) => definitions.map((one) => [sortKey(one.prefix), one])));
  const definitions = [...found]
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([, one]) => one)
    .slice(0, limit);
  const isMore = found.size > limit || pages.some(({ next }) => next !== undefined);
  return { definitions, next: isMore ? definitions.at(-1)?.prefix : undefined };
}
