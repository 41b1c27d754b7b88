import { type ApiKeys, type Authorisation, tokenIn } from "../access/api-keys.js";
import type { Role } from "../access/roles.js";
import { ownBudgetSpent, Problem, refusedCall } from "./wire/problem.js";

/** What of a call says who makes it. */
interface Credentials {
  readonly authorization: string | undefined;
  /** undefined: there is none, or none counts. */
  readonly key: string | undefined;
}

/** Callers with a token, or a key that the cluster holds: they are at ports with ways of their own who they are at the node's others. */
export class ClusterCallers {
  readonly #access: ApiKeys;

  constructor(access: ApiKeys) {
    this.#access = access;
  }

  /**
   * @returns undefined: it comes with neither of them
   * @throws Problem UNAUTHENTICATED, FORBIDDEN or RATE_LIMIT_EXCEEDED
   */
  async find(
    { authorization, key }: Credentials,
    needed: Role,
  ): Promise<(Authorisation & { readonly ok: true }) | undefined> {
    const access = this.#access;
    const token = access.tokens && tokenIn(authorization);
    const sent = token === undefined ? undefined : await access.tokens?.bearer(token);
    // Earlier callers come with a key alone, and what stands before the node may add a token that is for others.
    const bearer = sent !== undefined && "fault" in sent && (key ?? "") !== "" ? undefined : sent;
    if (bearer === undefined && !access.isHeldByCluster(key)) return undefined;
    const found = access.authorise(key, needed, bearer);
    if (!found.ok) throw refusedCall(found);
    if (found.isHeld === true && needed !== "reader") {
      const why = `the key of ${found.principal} is held to sequences or sites, and changes nothing at this port`;
      throw new Problem("FORBIDDEN", why, { principal: found.principal });
    }
    const waitsMs = access.waits(found);
    if (waitsMs !== undefined) throw ownBudgetSpent(found, waitsMs);
    return found;
  }
}
