import { useEffect, useLayoutEffect, useState } from "preact/hooks";
import { count, pluralize } from "../../../tools/console/format.js";
import { readAgain, useReadAgain } from "../../../tools/console/read-again.js";
import { useDebounced } from "../../../tools/console/state.js";
import { KeyNeeded, type Product, type ProductList, type StoreCalls, type SyncStatus } from "./calls.js";
import { CartPanel } from "./cart-panel.js";
import { money } from "./money.js";
import { Search } from "./search.js";
import { type Till, useTill } from "./till.js";

const EVERY_MS = 1000;
/** A search reads all products on the node, so it is repeated less often than the other calls. */
const SEARCH_EVERY_MS = 5000;
const PAGE = 50;
const NO_PRODUCTS =
  'There are no products yet. Add some on the Stock page of the Folio console, or with "npx folio-numbers stock import".';

interface Place {
  readonly search: string;
  readonly offset: number;
}

interface Live {
  readonly list?: ProductList;
  readonly syncStatus?: SyncStatus;
  readonly error?: Error;
}

/**
 * Polls the store. The last data stays on screen while there is no response.
 * @param isSelling the products are read again as soon as this changes
 */
function useLive(calls: StoreCalls, { search, offset }: Place, isSelling: boolean): Live {
  const [live, setLive] = useState<Live>({});
  const [round, setRound] = useState(0);
  useReadAgain(() => setRound((before) => before + 1));
  useEffect(() => {
    let timer = 0;
    let isOver = false;
    let last: Live = {};
    let listedAt = 0;
    const read = async (): Promise<Live> => {
      const syncStatus = await calls.syncStatus();
      const isRecent = search !== "" && performance.now() - listedAt < SEARCH_EVERY_MS;
      // An offline store lists its share instead of the central stock.
      if (isRecent && last.list && syncStatus.lastSyncSuccess === last.syncStatus?.lastSyncSuccess)
        return { ...last, syncStatus };
      listedAt = performance.now();
      return { syncStatus, list: await calls.products(search, offset, PAGE) };
    };
    const again = async () => {
      if (!document.hidden) {
        last = await read().catch((error: Error) => ({ error }));
        if (!isOver) setLive((before) => (last.error === undefined ? last : { ...before, ...last }));
      }
      if (!isOver) timer = window.setTimeout(again, EVERY_MS);
    };
    void again();
    return () => {
      isOver = true;
      window.clearTimeout(timer);
    };
  }, [calls, search, offset, isSelling, round]);
  return live;
}

/** A store's till. It lists the products and sells a cart's lines one by one, even while the store is offline. */
export function StoreApp({ calls }: { readonly calls: StoreCalls }) {
  const [text, setText] = useState("");
  const search = useDebounced(text.trim());
  const [paged, setPaged] = useState<Place>({ search, offset: 0 });
  // A new search starts at its first page, with the first match in view.
  const offset = paged.search === search ? paged.offset : 0;
  useEffect(() => void window.scrollTo(0, 0), [search, offset]);
  const till = useTill(calls);
  const { list, syncStatus, error } = useLive(calls, { search, offset }, till.isBusy);
  // Before the next paint, so that the list and the cart never show different prices.
  useLayoutEffect(() => till.follow(list?.products ?? []), [list, till.isBusy]);
  const isOffline = syncStatus?.lastSyncSuccess === false;
  // A product that isn't in the current list keeps the stock that it had when it was added to the cart.
  const leftNow = (added: Product) =>
    leftOf(list?.products.find(({ productId }) => productId === added.productId) ?? added, isOffline);
  const enterKey = (key: string): void => {
    calls.setKey(key.trim());
    readAgain();
  };
  return (
    <>
      <header>
        <h1>Store {syncStatus?.storeId}</h1>
        {error !== undefined && <ErrorNotice error={error} onKey={enterKey} />}
        {error === undefined && syncStatus !== undefined && <SyncStatusLine syncStatus={syncStatus} />}
      </header>
      <main>
        <section aria-label="Products" class={error === undefined ? "products" : "products stale"}>
          <Search text={text} setText={setText} calls={calls} till={till} />
          {list?.pagination.total_count === 0 && (
            <p class="none">{search === "" ? NO_PRODUCTS : "No product matches."}</p>
          )}
          <ul>
            {list?.products.map((product) => (
              <ProductRow key={product.productId} product={product} isOffline={isOffline} till={till} />
            ))}
          </ul>
          {list !== undefined && <Pages list={list} onPage={(next) => setPaged({ search, offset: next })} />}
        </section>
        <CartPanel till={till} leftOf={leftNow} onSell={(sales) => void till.checkOut(sales)} />
      </main>
    </>
  );
}

function SyncStatusLine({ syncStatus }: { readonly syncStatus: SyncStatus }) {
  const { lastSyncSuccess, ageSeconds, unsettledSales } = syncStatus;
  const unsettled =
    unsettledSales === 0 ? "" : ` ${pluralize(unsettledSales, "sale is", "sales are")} waiting to sync.`;
  if (lastSyncSuccess) return <p class="standing">Connected to central stock.{unsettled}</p>;
  const age = ageSeconds < 120 ? `${ageSeconds} s` : `${count(Math.floor(ageSeconds / 60))} min`;
  return (
    <p class="standing offline">
      Offline for {age}: central stock doesn't respond. You can only sell what is set aside for this store.{unsettled}
    </p>
  );
}

function ErrorNotice({ error, onKey }: { readonly error: Error; readonly onKey: (key: string) => void }) {
  if (!(error instanceof KeyNeeded))
    return <p class="standing refused">Can't reach the store, so stock and prices aren't being updated. Retrying …</p>;
  return (
    <label class="refused">
      <span aria-live="polite">{error.message}</span>{" "}
      <input type="password" autocomplete="off" onChange={({ currentTarget }) => onKey(currentTarget.value)} />
    </label>
  );
}

function leftOf(product: Product, isOffline: boolean): number {
  // Offline, `available` is central stock's last known quantity for a product that the store has no share of.
  return isOffline ? (product.setAside ?? 0) : product.available;
}

interface RowProps {
  readonly product: Product;
  readonly isOffline: boolean;
  readonly till: Till;
}

function ProductRow({ product, isOffline, till }: RowProps) {
  const { productId, name, price } = product;
  const left = leftOf(product, isOffline);
  const inCart = till.cart.find(({ line }) => line.product.productId === productId);
  const taken = inCart?.line.quantity ?? 0;
  const none = isOffline ? "None set aside" : "Sold out";
  return (
    <li class={left === 0 ? "product gone" : "product"}>
      <span class="name">
        {name}
        <small>
          {productId} · {left === 0 ? none : `${count(left)} ${isOffline ? "set aside" : "left"}`}
        </small>
      </span>
      <span class="amount">{money(price)}</span>
      <button
        type="button"
        disabled={till.isBusy || inCart?.isInDoubt === true || taken >= left}
        aria-label={`Add ${name} to the cart`}
        data-repeats
        data-taken={taken > 0 ? count(taken) : undefined}
        onClick={() => till.add(product)}
      >
        Add
      </button>
    </li>
  );
}

function Pages({ list, onPage }: { readonly list: ProductList; readonly onPage: (offset: number) => void }) {
  const { offset, total_count: total } = list.pagination;
  if (offset === 0 && total <= PAGE) return null;
  return (
    <nav aria-label="Pages of products">
      <button type="button" data-repeats disabled={offset === 0} onClick={() => onPage(Math.max(0, offset - PAGE))}>
        Back
      </button>
      {count(offset + 1)} to {count(offset + list.products.length)} of {count(total)}
      <button type="button" data-repeats disabled={offset + PAGE >= total} onClick={() => onPage(offset + PAGE)}>
        Next
      </button>
    </nav>
  );
}
