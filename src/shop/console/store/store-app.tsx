import { useCallback, useEffect, useState } from "preact/hooks";
import { useWriteState, type Write } from "../../../console/writes/write-state.js";
import { KeyNeeded, type Product, type ProductList, type StoreCalls, type SyncStatus } from "./calls.js";
import { checkout, type Line, OPEN_SALES, toSale } from "./checkout.js";

const EVERY_MS = 1000;
const PAGE = 50;

type Cart = ReadonlyMap<string, Line>;

const money = new Intl.NumberFormat(undefined, { minimumFractionDigits: 2, maximumFractionDigits: 2 });

/** Polls the store. The last data stays on screen while there is no response. */
function useLive(calls: StoreCalls, offset: number) {
  const [list, setList] = useState<ProductList>();
  const [syncStatus, setSyncStatus] = useState<SyncStatus>();
  const [error, setError] = useState<Error>();
  const read = useCallback(async () => {
    try {
      const [products, now] = await Promise.all([calls.products(offset, PAGE), calls.syncStatus()]);
      setList(products);
      setSyncStatus(now);
      setError(undefined);
    } catch (failure) {
      setError(failure as Error);
    }
  }, [calls, offset]);
  useEffect(() => {
    let timer = 0;
    let isOver = false;
    const again = async () => {
      if (!document.hidden) await read();
      if (!isOver) timer = window.setTimeout(again, EVERY_MS);
    };
    void again();
    return () => {
      isOver = true;
      window.clearTimeout(timer);
    };
  }, [read]);
  return { list, syncStatus, error, read };
}

/** A store's sales page. It lists the products and buys a cart's lines one by one, even while the store is offline. */
export function StoreApp({ calls }: { readonly calls: StoreCalls }) {
  const [offset, setOffset] = useState(0);
  const [earlier] = useState(OPEN_SALES.read);
  const [cart, setCart] = useState<Cart>(new Map(earlier.map(({ line }) => [line.product.productId, line])));
  const { list, syncStatus, error, read } = useLive(calls, offset);
  const put = useCallback((line: Line) => {
    setCart((lines) => new Map(lines).set(line.product.productId, line));
  }, []);
  const resumed = earlier.length === 0 ? undefined : checkout(calls, earlier, put);
  const write = useWriteState({ isRepeatable: true }, undefined, resumed);
  const add = (product: Product) => {
    const line = cart.get(product.productId);
    const isNew = line === undefined || line.purchase !== undefined;
    put({ product, quantity: isNew ? 1 : Math.min(product.available, line.quantity + 1) });
  };
  const checkOut = async () => {
    const known = new Map(list?.products.map((product) => [product.productId, product]));
    const lines = [...cart.values()]
      .filter(({ purchase }) => purchase?.state !== "bought")
      .map(({ product, quantity }) => ({ product: known.get(product.productId) ?? product, quantity }));
    await write.run(checkout(calls, lines.map(toSale), put));
    await read();
  };
  const empty = () => {
    write.discard();
    OPEN_SALES.write([]);
    setCart(new Map());
  };
  return (
    <>
      <header>
        <h1>Store {syncStatus?.storeId}</h1>
        <SyncStatusLine syncStatus={syncStatus} />
      </header>
      <main>
        <section aria-label="Products">
          {error !== undefined && <ErrorNotice error={error} onKey={(key) => calls.setKey(key)} />}
          <Products list={list} canAdd={!write.isBusy && !write.isLocked} onAdd={add} onPage={setOffset} />
        </section>
        <CartBox cart={cart} onChange={put} write={write} onEmpty={empty} onBuy={checkOut} />
      </main>
    </>
  );
}

function SyncStatusLine({ syncStatus }: { readonly syncStatus: SyncStatus | undefined }) {
  if (syncStatus === undefined) return null;
  const { lastSyncSuccess, ageSeconds, unsettledSales } = syncStatus;
  const unsettled = unsettledSales === 0 ? "" : ` ${unsettledSales} sales are waiting to sync.`;
  if (lastSyncSuccess) return <p class="standing">Connected to central stock.{unsettled}</p>;
  return (
    <p class="standing cut-off" role="status">
      Offline for {ageSeconds} s: this store can only sell its own allotment.{unsettled}
    </p>
  );
}

function ErrorNotice({ error, onKey }: { readonly error: Error; readonly onKey: (key: string) => void }) {
  if (!(error instanceof KeyNeeded)) return <p class="trouble">Can't reach the store. Retrying …</p>;
  return (
    <label class="trouble">
      {error.message}{" "}
      <input type="password" autocomplete="off" onChange={({ currentTarget }) => onKey(currentTarget.value)} />
    </label>
  );
}

function Products({
  list,
  canAdd,
  onAdd,
  onPage,
}: {
  readonly list: ProductList | undefined;
  readonly canAdd: boolean;
  readonly onAdd: (product: Product) => void;
  readonly onPage: (offset: number) => void;
}) {
  if (list === undefined) return null;
  const { products, pagination } = list;
  const { offset, total_count: total } = pagination;
  if (total === 0) return <p>There are no products yet.</p>;
  return (
    <>
      <table>
        <thead>
          <tr>
            <th>Product</th>
            <th class="number">Price</th>
            <th class="number">Left</th>
            <th />
          </tr>
        </thead>
        <tbody>
          {products.map((product) => (
            <tr key={product.productId}>
              <td>
                {product.name} <small>{product.productId}</small>
              </td>
              <td class="number">{money.format(product.price)}</td>
              <td class="number">{product.available}</td>
              <td>
                <button
                  type="button"
                  disabled={!canAdd || product.available === 0}
                  aria-label={`Add ${product.name} to the cart`}
                  onClick={() => onAdd(product)}
                >
                  Add
                </button>
              </td>
            </tr>
          ))}
        </tbody>
      </table>
      {total > PAGE && (
        <nav>
          <button type="button" disabled={offset === 0} onClick={() => onPage(Math.max(0, offset - PAGE))}>
            Back
          </button>
          {offset + 1} to {offset + products.length} of {total}
          <button type="button" disabled={offset + PAGE >= total} onClick={() => onPage(offset + PAGE)}>
            Next
          </button>
        </nav>
      )}
    </>
  );
}

function CartBox({
  cart,
  write: { isBusy: isBuying, isLocked },
  onChange,
  onEmpty,
  onBuy,
}: {
  readonly cart: Cart;
  readonly write: Write;
  readonly onChange: (line: Line) => void;
  readonly onEmpty: () => void;
  readonly onBuy: () => Promise<void>;
}) {
  const lines = [...cart.values()];
  const open = lines.filter(({ purchase }) => purchase?.state !== "bought");
  const sum = open.reduce((total, { product, quantity }) => total + product.price * quantity, 0);
  return (
    <section aria-label="Cart" class="cart">
      <h2>Cart</h2>
      {lines.length === 0 && <p>The cart is empty.</p>}
      <ul>
        {lines.map(({ product, quantity, purchase }) => (
          <li key={product.productId}>
            <label>
              {product.name}{" "}
              <input
                type="number"
                min={1}
                value={quantity}
                disabled={isBuying || isLocked || purchase?.state === "bought"}
                onChange={({ currentTarget }) =>
                  onChange({ product, quantity: Math.max(1, Math.floor(Number(currentTarget.value)) || 1) })
                }
              />
            </label>
            {purchase !== undefined && (
              <p class={purchase.state.replace(" ", "-")} role="status">
                {purchase.text}
              </p>
            )}
          </li>
        ))}
      </ul>
      {isLocked && (
        <p class="trouble" role="alert">
          This may have gone through. It is safe to send the same purchase again: nothing is bought twice. Emptying the
          cart doesn't cancel it.
        </p>
      )}
      {open.length > 0 && (
        <button type="button" disabled={isBuying} onClick={() => void onBuy()}>
          {isLocked ? "Send again" : `Buy for ${money.format(sum)}`}
        </button>
      )}
      {lines.length > 0 && (
        <button type="button" class="plain" disabled={isBuying} onClick={onEmpty}>
          Empty the cart
        </button>
      )}
    </section>
  );
}
