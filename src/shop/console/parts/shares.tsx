import type { Column } from "../../../tools/console/components/table.js";
import { count } from "../../../tools/console/format.js";
import { useLoaded, useShared } from "../../../tools/console/state.js";
import type { Allotment, One, Product } from "../shop.js";

/** The column that shows each store's share of these products, or no column if none has a share. */
export function useSharesColumn(products: readonly Product[]): readonly Column<Product>[] {
  const { connection } = useShared();
  const shared = products.filter((product) => product.set_aside > 0);
  // A product's version changes with its shares, so there is no need to poll.
  const { value: allotments = [] } = useLoaded(
    async (signal) =>
      shared.length === 0
        ? []
        : (await connection.get<One<readonly Allotment[]>>("api/v1/stock/allotments", { signal })).data,
    JSON.stringify(shared.map(({ product_id, version }) => [product_id, version])),
  );
  const cell = ({ product_id: id, set_aside: total }: Product) => {
    const own = allotments.filter(({ product_id }) => product_id === id);
    // The list of shares may be missing, cut off or a moment old, but the product's total is always known.
    if (own.reduce((sum, { quantity }) => sum + quantity, 0) !== total) return total > 0 && count(total);
    return (
      own.length > 0 &&
      own.map((share) => <div key={share.store_id}>{`${count(share.quantity)} for store ${share.store_id}`}</div>)
    );
  };
  return shared.length === 0
    ? []
    : [{ title: "Set aside", cell, sortKey: (product) => product.set_aside, class: "number" }];
}
