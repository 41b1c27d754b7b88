import { Type } from "typebox";
import { systemPause } from "../../../lib/system-clock.js";
import type { Product, ProductPage, ProductWindow } from "../../domain/inventory/state.js";
import { searchText } from "../../domain/orders/search-text.js";
import type { StockPort } from "../inventory/backend.js";
import { described } from "../wire/field-schemas.js";

const PRODUCTS_PER_READ = 1000;

/** Central stock, or a store's copy of it. */
type Products = Pick<StockPort, "products">;

export const searchParameter = Type.Optional(
  described(Type.String({ maxLength: 200 }), "at most 200 characters: words from the product's id or name"),
);

/**
 * Returns a page of the products whose id or name has every word of the search, ignoring case and accents. Names have
 * no index, so it reads all products, a slice at a time.
 */
export async function searchProducts(stock: Products, search: string, window: ProductWindow): Promise<ProductPage> {
  const words = searchText(search).split(/\s+/);
  const cursor = Buffer.from(window.behind ?? "");
  const products: Product[] = [];
  let total = 0;
  for await (const product of eachProduct(stock)) {
    const text = searchText(`${product.productId}\n${product.name}`);
    if (!words.every((word) => text.includes(word))) continue;
    total += 1;
    if (total <= window.offset || products.length === window.limit) continue;
    // Products are sorted by the bytes of their ids.
    if (Buffer.from(product.productId).compare(cursor) > 0) products.push(product);
  }
  return { products, total };
}

async function* eachProduct(stock: Products): AsyncGenerator<Product> {
  for (let behind: string | undefined; ; await systemPause()) {
    const { products } = await stock.products({ offset: 0, limit: PRODUCTS_PER_READ, behind });
    yield* products;
    if (products.length < PRODUCTS_PER_READ) return;
    behind = products.at(-1)?.productId;
  }
}
