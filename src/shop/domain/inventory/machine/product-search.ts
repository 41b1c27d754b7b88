import { StoredProduct } from "../../../../generated/folio/inventory/v1/inventory.js";
import { searchText } from "../../../../lib/search-text.js";
import { eachRow, type StateStore } from "../../../../raft/machine.js";
import type { Product, ProductPage, ProductWindow } from "../state.js";
import { productIdOf, productRange } from "./keys.js";
import type { StockTables } from "./stock-tables.js";

const ROWS_PER_SCAN = 1000;
/** The comparisons of a word with a text that are made without a pause: a few milliseconds. */
const COMPARISONS_PER_SLICE = 20_000;

interface ProductText {
  readonly productId: string;
  /** The id and the name, as `searchText` writes them. */
  readonly text: string;
}

/**
 * Finds products by words of their id or name. Names have no index, so it compares every product. Reading and
 * normalizing them costs ten times as much as that, so their texts are kept until one of them changes.
 */
export class ProductSearch {
  readonly #state: StateStore;
  readonly #tables: StockTables;
  readonly #pause: () => Promise<void>;
  #kept: { readonly version: number; readonly texts: Promise<readonly ProductText[]> } | undefined;

  /** @param pause yields to the event loop */
  constructor(state: StateStore, tables: StockTables, pause: () => Promise<void>) {
    this.#state = state;
    this.#tables = tables;
    this.#pause = pause;
  }

  /** A page of the products that have every word of the search, by id. @throws StorageFailure */
  async page(search: string, { offset, limit, behind = "" }: ProductWindow): Promise<ProductPage> {
    const words = searchText(search).split(/\s+/);
    const cursor = Buffer.from(behind);
    const products: Product[] = [];
    let total = 0;
    let comparisons = 0;
    for (const { productId, text } of await this.#texts()) {
      comparisons += words.length;
      if (comparisons >= COMPARISONS_PER_SLICE) {
        comparisons = 0;
        await this.#pause();
      }
      if (!words.every((word) => text.includes(word))) continue;
      total += 1;
      if (total <= offset || products.length === limit) continue;
      // Products are sorted by the bytes of their ids.
      if (Buffer.from(productId).compare(cursor) <= 0) continue;
      // The product may have been deleted during a pause.
      const product = this.#tables.product(productId);
      if (product !== undefined) products.push(product);
    }
    return { products, total };
  }

  /** Both parts only grow, so their sum does whenever one of them changes. */
  get #version(): number {
    return this.#tables.listVersion + this.#tables.nameVersion;
  }

  async #texts(): Promise<readonly ProductText[]> {
    const needed = this.#version;
    // One read runs at a time. During an import, each search would otherwise fill the memory with its own copy.
    await this.#kept?.texts.catch(() => undefined);
    if (this.#kept !== undefined && this.#kept.version >= needed) return this.#kept.texts;
    const kept = { version: this.#version, texts: this.#readTexts() };
    this.#kept = kept;
    // Don't cache a failure, so that the next search tries again.
    kept.texts.catch(() => {
      if (this.#kept === kept) this.#kept = undefined;
    });
    return kept.texts;
  }

  async #readTexts(): Promise<readonly ProductText[]> {
    // Scans read the store, not the cache, so write cached changes to the store first.
    this.#tables.writeBack();
    const texts: ProductText[] = [];
    const rows = eachRow(this.#state, { ...productRange(""), limit: ROWS_PER_SCAN }, this.#pause);
    for await (const { key, value } of rows) {
      const productId = productIdOf(key);
      texts.push({ productId, text: searchText(`${productId}\n${StoredProduct.decode(value).name}`) });
    }
    return texts;
  }
}
