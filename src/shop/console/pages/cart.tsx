import { useState } from "preact/hooks";
import { Opener } from "../../../tools/console/components/dialog-button.js";
import { Empty, Failure } from "../../../tools/console/components/feedback.js";
import { count } from "../../../tools/console/format.js";
import { useDebounced, useShared } from "../../../tools/console/state.js";
import { useWrite } from "../../../tools/console/writes/use-write.js";
import { type Line, withCurrentProducts, withPiece } from "../cart.js";
import { CartCard } from "../parts/cart-card.js";
import { NoProducts } from "../parts/no-products.js";
import { ProductForm } from "../parts/product-form.js";
import { ProductSearch } from "../parts/product-search.js";
import { type Buyer, UserChoice, UserNumber } from "../parts/user-choice.js";
import { type Product, priceText, readProduct, useProducts } from "../shop.js";

/** The page that builds an order from a customer and products. */
export function CartPage() {
  const { connection, cluster, may } = useShared();
  const [user, setUser] = useState<Buyer>();
  const [lines, setLines] = useState<readonly Line[]>([]);
  const [text, setText] = useState("");
  const search = useDebounced(text.trim());
  const [page, setPage] = useState(1);
  const { value, error, reload } = useProducts({ search, page });
  const find = (typed: string): void => {
    setText(typed);
    setPage(1);
  };
  const reloadLines = async (): Promise<void> => {
    reload();
    const products = await Promise.all(lines.map(({ product }) => readProduct(connection, product.product_id)));
    setLines((before) => withCurrentProducts(before, products));
  };
  const write = useWrite({ isRepeatable: true, reload: reloadLines });
  const isFixed = write.isLocked || write.isBusy;
  const add = (product: Product) => setLines((before) => withPiece(before, product));
  // `may` checks the API key's role. "allSites" also requires a key that isn't restricted to sites, and "everything"
  // one without any restriction.
  if (!may("drawer", "allSites")) return <Empty>Your key can't place orders.</Empty>;
  return (
    <>
      <div class="title">
        <h1>New order</h1>
        <span class="aside">Creates the order, takes the stock and draws the invoice number in one step</span>
        <Opener label="New product" if={may("operator", "everything")}>
          {(close) => <ProductForm onClose={close} />}
        </Opener>
      </div>
      <Failure error={error} />
      <div class="shop">
        <fieldset aria-label="Products" disabled={isFixed}>
          <div class="search">
            <ProductSearch text={text} onText={find} />
          </div>
          {value?.meta.total_count === 0 && (search === "" ? <NoProducts /> : <Empty>No product matches.</Empty>)}
          <ul class="products">
            {value?.data.map((product) => (
              <ProductCard key={product.product_id} product={product} onAdd={() => add(product)} />
            ))}
          </ul>
          {value !== undefined && value.meta.total_pages > 1 && (
            <nav class="pager" aria-label="More products">
              <button type="button" data-repeats disabled={page === 1} onClick={() => setPage(page - 1)}>
                Back
              </button>
              <button
                type="button"
                data-repeats
                disabled={page >= value.meta.total_pages}
                onClick={() => setPage(page + 1)}
              >
                More products
              </button>
            </nav>
          )}
          {lines.length > 0 && <CartBar lines={lines} />}
        </fieldset>
        <div class="checkout">
          <fieldset disabled={isFixed}>
            {cluster?.users_elsewhere === true || !may("reader", "allSequences") ? (
              <UserNumber onChoose={setUser} />
            ) : (
              <UserChoice chosen={user} onChoose={setUser} />
            )}
          </fieldset>
          <CartCard lines={lines} user={user} write={write} onLines={setLines} />
        </div>
      </div>
    </>
  );
}

/** On a narrow screen, the cart is below the products. This bar stays in view, and leads there. */
function CartBar({ lines }: { readonly lines: readonly Line[] }) {
  const { cluster } = useShared();
  const pieces = lines.reduce((sum, { quantity }) => sum + quantity, 0);
  const subtotal = lines.reduce((sum, { product, quantity }) => sum + product.price * quantity, 0);
  return (
    <div class="cart-bar">
      <span>
        {count(pieces)} in the cart
        <strong>Subtotal {priceText(subtotal, cluster?.orders_currency)}</strong>
      </span>
      <button type="button" class="primary" onClick={() => document.querySelector(".checkout")?.scrollIntoView()}>
        Check out
      </button>
    </div>
  );
}

function ProductCard({ product, onAdd }: { readonly product: Product; readonly onAdd: () => void }) {
  const { product_id: id, name, available, price } = product;
  const { cluster } = useShared();
  return (
    <li class="card">
      <h2>{name}</h2>
      <span class="aside">{id}</span>
      <p>
        <strong>{priceText(price, cluster?.orders_currency)}</strong>{" "}
        <span class="aside">{available === 0 ? "sold out" : `${count(available)} left`}</span>
      </p>
      <button
        type="button"
        data-repeats
        disabled={available === 0}
        aria-label={`Add ${name} to the cart`}
        onClick={onAdd}
      >
        Add
      </button>
    </li>
  );
}
