import type { Definition } from "../definition/definition.js";
import type { ScopeValues } from "../definition/template/template.js";
import { EQUAL_TEXT_LEVEL, type NormalForms, otherSpellings } from "../state/normalize.js";
import { NO_FLOOR, type Series } from "../state/series.js";
import { scopeKeyOf, seriesFields } from "../state/series-identity.js";
import type { SequenceState } from "../state/state.js";

interface Standing {
  readonly definition: Definition;
  readonly place: { readonly period: string };
  /** Normalized. */
  readonly scope: ScopeValues;
  readonly found: Series | undefined;
}

/**
 * Before texts were normalized, each spelling of a site had its own series. Returns the highest counter among those,
 * which the merged series must pass once; NO_FLOOR if there are none.
 */
export function highestOfOtherSpellings(
  state: Pick<SequenceState, "series">,
  { definition, place, scope, found }: Standing,
  given: NormalForms & { readonly scope: ScopeValues },
  level: number,
): number {
  const [field] = seriesFields(definition.scope);
  if (field === undefined || level < EQUAL_TEXT_LEVEL || found?.hasEqualText === true) return NO_FLOOR;
  let reached = NO_FLOOR;
  for (const text of otherSpellings(scope[field], given.scope[field], given.decomposed?.[field])) {
    const scopeKey = scopeKeyOf(definition.scope, { ...scope, [field]: text });
    const other = state.series(definition.prefix, place.period, scopeKey);
    if (other !== undefined) reached = Math.max(reached, other.current);
  }
  return reached;
}
