import type { Definition } from "../definition/definition.js";
import type { ScopeValues } from "../definition/template/template.js";
import type { Draw } from "../state/draw-request.js";
import type { IdempotencyRecord } from "../state/idempotency-record.js";
import { type NormalForms, withPlainBlanks } from "../state/normalize.js";
import { NO_FLOOR, type Series } from "../state/series.js";
import { scopeKeyOf, seriesFields } from "../state/series-identity.js";
import type { SequenceState } from "../state/state.js";

// Before level 2, each spelling of a site or document had its own rows. Those rows are never migrated, so
// lookups must still find them.

export interface Spelt {
  readonly place: { readonly period: string };
  /** Normalized. */
  readonly scope: ScopeValues;
  readonly given: (NormalForms & { readonly scope: ScopeValues }) | undefined;
}

/**
 * Before texts were normalized, each spelling of a site had its own series. Returns the highest counter among those,
 * which the series of the normalized spelling must continue above; NO_FLOOR if there are none.
 */
export function highestOfOtherSpellings(
  state: Pick<SequenceState, "series">,
  definition: Definition,
  { place, scope, given }: Spelt,
  found: Series | undefined,
): number {
  if (given === undefined || found?.hasPassedSpellings === true) return NO_FLOOR;
  const [field] = seriesFields(definition.scope);
  if (field === undefined) return NO_FLOOR;
  let reached = NO_FLOOR;
  for (const text of otherSpellings(scope[field], given.scope[field], given.decomposed?.[field])) {
    const scopeKey = scopeKeyOf(definition.scope, { ...scope, [field]: text });
    const other = state.series(definition.prefix, place.period, scopeKey);
    if (other !== undefined) reached = Math.max(reached, other.current);
  }
  return reached;
}

/** Documents from before normalization are stored under the spelling of their first call. */
export function findByOtherSpelling(
  state: SequenceState,
  { prefix, documentRef }: Pick<Draw, "prefix" | "documentRef" | "decomposed">,
  given: Pick<Draw, "prefix" | "documentRef" | "decomposed">,
): IdempotencyRecord | undefined {
  if (state.sequence(prefix)?.ledger.hasEqualTexts === true) return undefined;
  for (const text of otherSpellings(documentRef, given.documentRef, given.decomposed?.documentRef)) {
    const record = state.documentDraw(prefix, text);
    if (record !== undefined) return record;
  }
  return undefined;
}

/** Whether a stored scope is a spelling of the normalized one. */
export function isEqualScope(earlier: ScopeValues, { scope, decomposed }: Pick<Draw, "scope" | "decomposed">): boolean {
  return (
    looksEqual(earlier.site, scope.site, decomposed?.site) &&
    looksEqual(earlier.partition, scope.partition, decomposed?.partition) &&
    looksEqual(earlier.documentType, scope.documentType, decomposed?.documentType)
  );
}

/** Whether a text stored before normalization is a spelling of the normalized text. */
function looksEqual(earlier: string, normalized: string, decomposed: string | undefined): boolean {
  if (earlier === normalized) return true;
  const plain = withPlainBlanks(earlier);
  return plain === normalized || (decomposed !== undefined && plain === withPlainBlanks(decomposed));
}

const NO_BREAK = "\u00a0";

/**
 * The other spellings under which data from before normalization may hold the text: as sent, decomposed, with a space
 * at either end, or with no-break spaces.
 */
export function otherSpellings(normalized: string, ...known: readonly (string | undefined)[]): readonly string[] {
  const spellings = new Set<string>();
  for (const text of [normalized, ...known]) {
    if (text === undefined || text === "") continue;
    const plain = withPlainBlanks(text);
    for (const item of new Set([text, plain, plain.replaceAll(" ", NO_BREAK)])) {
      spellings.add(item).add(`${item} `).add(` ${item}`).add(`${item}${NO_BREAK}`);
    }
  }
  spellings.delete(normalized);
  return [...spellings];
}
