import { useRef, useState } from "preact/hooks";
import { randomHex } from "../../../client/idempotency-lanes.js";
import { tabList } from "../../../tools/console/writes/tab-storage.js";
import { isInvalid, oneMore, type Quantity } from "../parts/quantity.js";
import type { Product, StoreCalls } from "./calls.js";
import { type Sale, sell } from "./sale.js";

const SAVED = tabList<Sale>("folio-sales");

export interface Till {
  /** The lines that aren't known to be sold. There is at most one for each product. */
  readonly cart: readonly Sale[];
  /** The lines that were sold since the last customer's sale began. */
  readonly sold: readonly Sale[];
  readonly isBusy: boolean;
  /** A scanned product is still being looked up, so the cart isn't complete and can't be sold. */
  readonly isAdding: boolean;
  /** Runs a lookup that may add a product. */
  readonly whileAdding: <Result>(lookUp: () => Promise<Result>) => Promise<Result>;
  /** @returns false if it wasn't added, because a sale is under way or the product's line is in doubt */
  readonly add: (product: Product) => boolean;
  /** Gives the open lines these products' prices and names. A line that may have been sold keeps its own. */
  readonly follow: (products: readonly Product[]) => void;
  readonly setQuantity: (sale: Sale, quantity: Quantity) => void;
  readonly remove: (sales: readonly Sale[]) => void;
  /** Clears the summary of what was sold. */
  readonly nextCustomer: () => void;
  /** Sells these lines one by one, and stops at one whose outcome stays unknown. */
  readonly checkOut: (sales: readonly Sale[]) => Promise<void>;
}

/**
 * The cart and what was sold from it, which survive a reload. A line in doubt locks only itself: the store may not learn
 * its outcome until it is back online, and the till has to go on selling meanwhile.
 */
export function useTill(calls: StoreCalls): Till {
  const [sales, setSales] = useState(SAVED.read);
  const [isBusy, setBusy] = useState(false);
  // A second click can arrive before the next render.
  const now = useRef({ sales, isBusy, lookups: 0 }).current;
  const [isAdding, setAdding] = useState(false);
  const whileAdding: Till["whileAdding"] = (lookUp) => {
    setAdding(++now.lookups > 0);
    return lookUp().finally(() => setAdding(--now.lookups > 0));
  };
  const save = (next: readonly Sale[]): void => {
    now.sales = next;
    SAVED.write(next);
    setSales(next);
  };
  const put = (sale: Sale) => save(now.sales.map((one) => (one.key === sale.key ? sale : one)));
  const latest = (some: readonly Sale[]) => now.sales.filter(({ key }) => some.some((one) => one.key === key));
  const isEditable = ({ isInDoubt, isSold }: Sale) => !now.isBusy && !isInDoubt && !isSold;
  const setQuantity = (shown: Sale, quantity: Quantity): void => {
    const [sale] = latest([shown]).filter(isEditable);
    if (sale !== undefined) put({ ...sale, line: { ...sale.line, ...quantity }, refusal: undefined });
  };
  const nextCustomer = () =>
    save(now.sales.filter(({ isSold }) => !isSold).map((sale) => ({ ...sale, isEarlier: sale.isInDoubt })));
  const follow = (products: readonly Product[]): void => {
    for (const sale of now.sales.filter(isEditable)) {
      const { productId, price, name, version } = sale.line.product;
      const product = products.find((listed) => listed.productId === productId);
      // The list of an open search is refreshed less often, so it can be older than the line.
      if (product === undefined || product.version <= version) continue;
      if (product.price === price && product.name === name) continue;
      put({ ...sale, line: { ...sale.line, product }, refusal: undefined });
    }
  };
  const add = (product: Product): boolean => {
    if (now.isBusy) return false;
    follow([product]);
    const known = now.sales.find(({ line, isSold }) => !isSold && line.product.productId === product.productId);
    if (known !== undefined) {
      setQuantity(known, oneMore(known.line));
      return isEditable(known);
    }
    if (!now.sales.some(isEditable)) nextCustomer();
    const request = { key: randomHex(16), version: product.version, conflicts: 0, isInDoubt: false };
    save([...now.sales, { line: { product, quantity: 1 }, ...request }]);
    return true;
  };
  const remove = (shown: readonly Sale[]): void => {
    const removed = latest(shown).filter(isEditable);
    save(now.sales.filter((sale) => !removed.includes(sale)));
  };
  const checkOut = async (shown: readonly Sale[]): Promise<void> => {
    if (now.isBusy || now.lookups > 0 || latest(shown).some(({ line }) => isInvalid(line))) return;
    now.isBusy = true;
    setBusy(true);
    for (const sale of latest(shown).filter(({ isSold }) => !isSold)) {
      // A rejected line is back in the cart, and belongs to the current customer.
      const result = await sell(calls, sale.isInDoubt ? sale : { ...sale, isEarlier: false }, put);
      put(result);
      if (result.isInDoubt) break;
    }
    now.isBusy = false;
    setBusy(false);
  };
  const [cart, sold] = [sales.filter(({ isSold }) => !isSold), sales.filter(({ isSold }) => isSold)];
  return { cart, sold, isBusy, isAdding, whileAdding, add, follow, setQuantity, remove, nextCustomer, checkOut };
}
