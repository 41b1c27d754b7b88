/** Spaces, hyphens and dashes of every width, and invisible characters. */
const PASSED_OVER = /[\s\p{Dash_Punctuation}\p{Format}\u2212]/gu;

/** Normalizes a product id: no case, spaces or hyphens. */
function spellingOf(productId: string): string {
  return productId.normalize("NFC").replace(PASSED_OVER, "").toLowerCase();
}

/**
 * Product ids by their normalized form: about 20 MB for 100 000. Ids are never removed, so a lookup checks whether each
 * product still exists.
 */
export class ProductSpellings {
  readonly #ids = new Map<string, readonly string[]>();

  add(productId: string): void {
    const spelling = spellingOf(productId);
    const known = this.#ids.get(spelling) ?? [];
    if (spelling !== "" && !known.includes(productId)) this.#ids.set(spelling, [...known, productId]);
  }

  /** All ids that equal this one, ignoring case, spaces and hyphens. */
  like(productId: string): readonly string[] {
    return this.#ids.get(spellingOf(productId)) ?? [];
  }
}
