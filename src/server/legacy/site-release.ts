import type { ScopeValues } from "../../sequence/public/definitions.js";
import { type FoundNumber, findCounter } from "../../sequence/public/queries.js";
import { type Provenance, toNumberRef } from "../../sequence/public/requests.js";
import type { Backend, ProposeOptions } from "../api/backend.js";
import { expectResult, queryExisting } from "../api/endpoint/results.js";
import { drawnSiteOf, isEqual } from "../api/numbers/resolve-number.js";
import { Problem } from "../api/schema/problem.js";
import { fieldName } from "./site-numbers.js";

export interface SiteRelease {
  readonly prefix: string;
  readonly counter: number;
  /** The site and partition that release the number. */
  readonly scope: ScopeValues;
  readonly reason: string;
  /** Tells a retry from a new release, if the site has drawn the same number again; "": none. */
  readonly idempotencyKey: string;
}

/** How often a release is tried if another draw takes the number between the lookup and the release. */
const ATTEMPTS_MAX = 3;

/**
 * Releases a number on behalf of the site and partition that hold it.
 * @returns false if they had already released it, even if another site has drawn it since
 * @throws Problem if it was never theirs
 */
export async function releaseForSite(
  backend: Backend,
  { prefix, counter, scope, ...details }: SiteRelease,
  provenance: Provenance,
  options: ProposeOptions | undefined,
): Promise<boolean> {
  for (let attempt = 1; ; attempt++) {
    const query = { prefix, counter, period: "", scope } as const;
    const readDraws = async (maxDraws?: number) => {
      const limited = maxDraws === undefined ? query : { ...query, maxDraws };
      return (await queryExisting(backend, findCounter, limited, "linearizable", options)).numbers;
    };
    const [holder] = await readDraws(1);
    if (holder?.isCurrent !== true) throw new Problem("NOT_FOUND", `number ${counter} of ${prefix} was never drawn`);
    if (!belongsTo(holder, scope)) {
      if ((await readDraws()).some((draw) => belongsTo(draw, scope))) return false;
      const { site = "", partition = "" } = holder.draw;
      const owner = site === "" ? "to no site" : `to ${site}, ${partition}`;
      const message = `number ${counter} of ${prefix} belongs ${owner}, not to ${scope.site}, ${scope.partition}`;
      throw new Problem("CONFLICT", message);
    }

    const result = await backend.propose(
      {
        kind: "release",
        ...toNumberRef(holder),
        ...drawnSiteOf(holder),
        ...details,
        reservation: "",
        provenance,
      },
      options,
    );
    // Another draw has taken the number since the lookup.
    const changedHands = result.kind === "refused" && result.field === "messageId";
    if (!changedHands || attempt === ATTEMPTS_MAX) return !expectResult(result, "released", fieldName).repeated;
  }
}

function belongsTo({ draw }: FoundNumber, { site, partition }: ScopeValues): boolean {
  return isEqual(draw.site ?? "", site) && isEqual(draw.partition ?? "", partition);
}
