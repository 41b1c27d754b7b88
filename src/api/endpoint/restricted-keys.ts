import { CLUSTER_KINDS } from "../../sequence/audit-trail.js";
import type { Definition } from "../../sequence/definition/definition.js";
import type { DefinitionsQuery } from "../../sequence/query.js";
import { ANONYMOUS } from "../auth/api-keys.js";
import type { Backend, Consistency } from "../backend.js";
import { Problem } from "../schema/problem.js";
import { expectAnswer } from "./results.js";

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
  return readablePrefixes?.some((one) => one === prefix) !== false;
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
    const own = `the key of ${principal} is restricted to ${readablePrefixes.join(", ")}`;
    const prefixes = named().filter((prefix) => prefix !== undefined && prefix !== "");
    if (prefixes.length === 0 && preset !== undefined) prefixes.push(preset);
    if (prefixes.length === 0) return new Problem("FORBIDDEN", `${own}: name one as prefix`, { principal });
    const other = prefixes.find((prefix) => !mayRead(caller, prefix));
    if (other !== undefined) {
      const message = `${own}, and may not ${isChange ? "change" : "read"} ${String(other)}`;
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
  return new Problem(code, "records of the cluster itself need an administrator's key", { principal });
}

/** A page of the sequences that the caller may see. */
export async function visibleDefinitions(
  { readablePrefixes }: Pick<RestrictedCaller, "readablePrefixes">,
  backend: Backend,
  { after, limit, start = "" }: Omit<DefinitionsQuery, "kind">,
  consistency: Consistency,
): Promise<{ readonly definitions: readonly Definition[]; readonly next?: string | undefined }> {
  if (readablePrefixes === undefined) {
    const { answer } = await backend.query({ kind: "definitions", after, limit, start }, consistency);
    return expectAnswer(answer, "definitions", after);
  }
  const own = [...new Set(readablePrefixes)].sort().filter((prefix) => prefix > after && prefix.startsWith(start));
  const page = own.slice(0, limit);
  const results = await Promise.all(page.map((prefix) => backend.query({ kind: "definition", prefix }, consistency)));
  const definitions = results.flatMap(({ answer }) => (answer.kind === "definition" ? [answer.definition] : []));
  return { definitions, next: own.length > limit ? page.at(-1) : undefined };
}
