/** Blanks, hyphens and dashes of every width, and what no reader sees. */
const PASSED_OVER = /[\s\p{Dash_Punctuation}\p{Format}\u2212]/gu;

/** What is left of an id without that in which people write it differently: case, blanks and hyphens. */
function spellingOf(productId: string): string {
  return productId.normalize("NFC").replace(PASSED_OVER, "").toLowerCase();
}

/** Ids of products by how they are spelled: some 20 MB for 100 000. Ids stay in it for good: a lookup checks whether each product still exists. */
export class ProductSpellings {
  readonly #ids = new Map<string, readonly string[]>();

  add(productId: string): void {
    const spelling = spellingOf(productId);
    const known = this.#ids.get(spelling) ?? [];
    if (spelling !== "" && !known.includes(productId)) this.#ids.set(spelling, [...known, productId]);
  }

  /** All that differ from it just in case, blanks or hyphens, or not at all. */
  like(productId: string): readonly string[] {
    return this.#ids.get(spellingOf(productId)) ?? [];
  }
}
