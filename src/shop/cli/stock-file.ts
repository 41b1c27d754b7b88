import { readListFile } from "../../admin/spreadsheet/read-file.js";
import { withFileName } from "../../cli/import/list-options.js";
import { changeOf, type ProductResponse } from "../domain/inventory/product-fields.js";
import { type ListedProduct, readProductList } from "../lists/product-list.js";

/** Reads products from a file. @throws CommandFailure that names the line, the product and the field */
export async function readStockFile(
  path: string,
  options: Parameters<typeof readProductList>[1],
): Promise<readonly ListedProduct[]> {
  return withFileName(path, async () => {
    const file = await readListFile(path);
    const products = productsOfOldSystem(file);
    const onHint = (hint: string) => process.stderr.write(`${hint}\n`);
    if (products === undefined) return readProductList(file, { ...options, onHint });
    return products.length === 0 ? [] : readProductList(Buffer.from(JSON.stringify(products)));
  });
}

/** Reads the old system's JSON file, which has products by id; undefined for any other list. */
function productsOfOldSystem(file: Buffer): readonly unknown[] | undefined {
  if (!file.subarray(0, 100).toString().trimStart().startsWith("{")) return undefined;
  try {
    const { products } = JSON.parse(file.toString()) as { readonly products?: unknown };
    return typeof products === "object" && products !== null ? Object.values(products) : undefined;
  } catch {
    // It may be JSON Lines; if not, the list reader says what is wrong.
    return undefined;
  }
}

/** Writes products in the old system's JSON format. @param nextOffset the next event's offset */
export function stockFileOf(products: readonly ProductResponse[], nextOffset: number): string {
  const byId = products.map((product) => {
    const { product_id: id, updated_at: lastUpdated, set_aside: setAside } = product;
    return [id, { ...changeOf(product), lastUpdated, setAside }];
  });
  const lastUpdated = products.map((product) => product.updated_at).sort();
  const metadata = {
    lastOffset: Math.max(0, nextOffset - 1),
    totalProducts: products.length,
    lastUpdated: lastUpdated.at(-1) ?? "",
  };
  return `${JSON.stringify({ products: Object.fromEntries(byId), metadata }, undefined, 2)}\n`;
}
