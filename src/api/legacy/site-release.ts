import type { Provenance } from "../../sequence/command.js";
import { formatCivilDate } from "../../sequence/definition/civil-date.js";
import type { ScopeValues } from "../../sequence/definition/template/template.js";
import type { FoundNumber } from "../../sequence/query.js";
import type { Backend, ProposeOptions } from "../backend.js";
import { answerOf, resultOf } from "../endpoint/results.js";
import { isEqual } from "../numbers/resolve-number.js";
import { Problem } from "../schema/problem.js";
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

/** How often to try if the number changes hands between the lookup and the release. */
const LOOKS_MAX = 3;

/**
 * Releases a number on behalf of the site and partition that hold it.
 * @returns false if they had already released it, even if another site has drawn it since
 * @throws Problem if it was never theirs
 */
export async function releaseForSite(
  backend: Backend,
  { prefix, counter, scope, ...given }: SiteRelease,
  provenance: Provenance,
  options: ProposeOptions | undefined,
): Promise<boolean> {
  for (let looks = 1; ; looks++) {
    const query = { kind: "counter", prefix, counter, period: "", scope } as const;
    const livesIn = async (drawsMost?: number) => {
      const asked = drawsMost === undefined ? query : { ...query, drawsMost };
      return answerOf((await backend.query(asked, "linearizable", options)).answer, "number", prefix).numbers;
    };
    const [holder] = await livesIn(1);
    if (holder === undefined) throw new Problem("NOT_FOUND", `number ${counter} of ${prefix} was never drawn`);
    if (!isOf(holder, scope)) {
      if ((await livesIn()).some((life) => isOf(life, scope))) return false;
      const { site = "", partition = "" } = holder.draw;
      const whose = site === "" ? "to no site" : `to ${site}, ${partition}`;
      const message = `number ${counter} of ${prefix} belongs ${whose}, and not to ${scope.site}, ${scope.partition}`;
      throw new Problem("CONFLICT", message);
    }
    const { period, scopeKey, fullNumber } = holder;
    const date = formatCivilDate(holder.date);
    const named = { prefix, period, scopeKey, counter, fullNumber, date, messageId: holder.draw.messageId };
    const result = await backend.propose({ kind: "release", ...named, ...given, reservation: "", provenance }, options);
    // Another draw has taken the number since the lookup.
    const hasGoneOn = result.kind === "refused" && result.field === "messageId";
    if (!hasGoneOn || looks === LOOKS_MAX) return !resultOf(result, "released", fieldName).repeated;
  }
}

function isOf({ draw }: FoundNumber, { site, partition }: ScopeValues): boolean {
  return isEqual(draw.site ?? "", site) && isEqual(draw.partition ?? "", partition);
}
