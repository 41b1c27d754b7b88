import { useEffect, useLayoutEffect, useState } from "preact/hooks";
import { Opener } from "../../../tools/console/components/dialog-button.js";
import { Empty, Failure } from "../../../tools/console/components/feedback.js";
import { Field } from "../../../tools/console/components/field.js";
import { FormDialog, type FormDialogProps } from "../../../tools/console/components/form-dialog.js";
import { type Column, Table } from "../../../tools/console/components/table.js";
import { callerName, count, fieldLabel, instant, sentence } from "../../../tools/console/format.js";
import { linkTo } from "../../../tools/console/router.js";
import { useDebounced, useLoaded, useShared } from "../../../tools/console/state.js";
import { sharesOnTop } from "../../domain/inventory/product-fields.js";
import { ImportProducts } from "../parts/import-products.js";
import { NoProducts } from "../parts/no-products.js";
import { ProductForm } from "../parts/product-form.js";
import { ProductSearch } from "../parts/product-search.js";
import { useSharesColumn } from "../parts/shares.js";
import { type List, type One, type Product, priceText, readProduct, type StockChange, useProducts } from "../shop.js";

const PAGE = 20;
const EVERY_MS = 3000;

/**
 * Lists products and stock changes. The filters are in the URL. `may(role, "everything")` asks whether the API key has
 * that role, and isn't restricted to some sites or prefixes.
 */
export function StockPage({ query }: { readonly query: URLSearchParams }) {
  const productId = query.get("product_id") ?? "";
  return (
    <>
      {productId === "" ? <AllProducts query={query} /> : <OneProduct id={productId} query={query} />}
      <History query={query} />
    </>
  );
}

/** The search and the page of the list of products. Links carry them along, so that the user can return there. */
function placeIn(query: URLSearchParams) {
  return { search: query.get("search") ?? "", cursor: query.get("cursor") ?? "" };
}

function AllProducts({ query }: { readonly query: URLSearchParams }) {
  const { may } = useShared();
  const linked = placeIn(query);
  const [text, setText] = useState(linked.search);
  useLayoutEffect(() => setText(linked.search), [linked.search]);
  const search = useDebounced(text.trim());
  // A new search starts at its first page.
  const cursor = search === linked.search ? linked.cursor : "";
  const { value, error } = useProducts({ search, cursor });
  const next = value?.meta.next_cursor;
  return (
    <>
      <div class="title">
        <h1>Stock</h1>
        <span class="aside">{value !== undefined && count(value.meta.total_count)}</span>
        <ProductSearch text={text} onText={setText} />
        <Opener label="Import a list" if={may("operator", "everything")}>
          {(close) => <ImportProducts onClose={close} />}
        </Opener>
        <Opener label="New product" class="primary" if={may("operator", "everything")}>
          {(close) => <ProductForm onClose={close} />}
        </Opener>
      </div>
      <Failure error={error} />
      {value?.meta.total_count === 0 && (search === "" ? <NoProducts /> : <Empty>No product matches.</Empty>)}
      <ProductTable products={value?.data ?? []} place={{ search, cursor }} />
      {(cursor !== "" || next !== undefined) && (
        <nav class="pager" aria-label="Pages of products">
          {cursor !== "" && <a href={linkTo(["stock"], { search })}>First products</a>}
          {next !== undefined && <a href={linkTo(["stock"], { search, cursor: next })}>More products</a>}
        </nav>
      )}
      {may("operator", "everything") && value !== undefined && value.data.length > 0 && (
        <p class="hint">
          A store can only sell offline what is set aside for it. To give it such a share, run{" "}
          <code>folio stock allot STORE PRODUCT QUANTITY</code> at an inventory port.
        </p>
      )}
    </>
  );
}

function OneProduct({ id, query }: { readonly id: string; readonly query: URLSearchParams }) {
  const { connection } = useShared();
  const { value, error } = useLoaded((signal) => readProduct(connection, id, signal), id, EVERY_MS);
  return (
    <>
      <div class="title">
        <h1>{value?.name ?? id}</h1>
        <a href={linkTo(["stock"], placeIn(query))}>Back to the products</a>
      </div>
      <Failure error={error} />
      <ProductTable products={value === undefined ? [] : [value]} place={placeIn(query)} />
    </>
  );
}

interface TableProps {
  readonly products: readonly Product[];
  readonly place: ReturnType<typeof placeIn>;
}

function ProductTable({ products, place }: TableProps) {
  const { cluster, may } = useShared();
  const [changing, setChanging] = useState<Product>();
  const [task, setTask] = useState<StockTask>();
  const columns: readonly Column<Product>[] = [
    {
      title: "Product",
      cell: (product) => (
        <>
          <a href={linkTo(["stock"], { ...place, product_id: product.product_id })}>{product.name}</a>
          {product.reorder_level > 0 && product.available <= product.reorder_level && (
            <span class="status cancelled">reorder</span>
          )}
          <span class="aside">{product.product_id}</span>
        </>
      ),
      sortKey: ({ name }) => name,
    },
    {
      title: "Available",
      cell: ({ available }) => count(available),
      sortKey: ({ available }) => available,
      class: "number",
    },
    ...useSharesColumn(products),
    {
      title: "Price",
      cell: ({ price }) => priceText(price, cluster?.orders_currency),
      sortKey: ({ price }) => price,
      class: "number short",
    },
    { title: "Location", cell: ({ location }) => location, sortKey: ({ location }) => location },
    {
      title: "Actions",
      cell: (product) =>
        may("drawer", "everything") && (
          <span class="buttons">
            {(["Top up", "Count"] as const).map((kind) => (
              <button
                key={kind}
                type="button"
                aria-label={`${kind} ${product.name}`}
                onClick={() => setTask({ kind, product })}
              >
                {kind}
              </button>
            ))}
            {may("operator", "everything") && (
              <button type="button" aria-label={`Change ${product.name}`} onClick={() => setChanging(product)}>
                Change
              </button>
            )}
          </span>
        ),
    },
  ];
  return (
    <>
      {products.length > 0 && (
        <Table label="Products" rows={products} columns={columns} keyOf={(product) => product.product_id} />
      )}
      {changing !== undefined && <ProductForm product={changing} onClose={() => setChanging(undefined)} />}
      {task !== undefined && <StockForm task={task} onClose={() => setTask(undefined)} />}
    </>
  );
}

function History({ query }: { readonly query: URLSearchParams }) {
  const { connection } = useShared();
  const [productId, before] = [query.get("product_id") ?? "", query.get("before") ?? ""];
  const params = { product_id: productId, cursor: before, page_size: PAGE };
  const { value, error } = useLoaded<List<StockChange>>(
    (signal) => connection.get("api/v1/stock/changes", { query: params, signal }),
    `${productId} ${before}`,
    EVERY_MS,
  );
  const next = value?.meta.next_cursor;
  return (
    <section class="card">
      <h2>Stock history{productId !== "" && `: ${productId}`}</h2>
      <Failure error={error} />
      {value?.data.length === 0 && <Empty>Nothing has changed yet.</Empty>}
      <ol class="log">
        {value?.data.map((change) => (
          <li key={change.id}>
            <time>{instant(change.time)}</time> {describeChange(change)}
          </li>
        ))}
      </ol>
      {next !== undefined && (
        <a href={linkTo(["stock"], { ...placeIn(query), product_id: productId, before: next })}>Older</a>
      )}
    </section>
  );
}

/** Describes a change, such as "SKU-001 −2 (8 left), order 7, by Ada: broken". */
function describeChange(change: StockChange): string {
  const { product_id: id, reference, reason, store_id: store, by, generated_by } = change;
  const who = by === "" && generated_by === "" ? "" : `by ${callerName({ generated_by, principal: by })}`;
  // For a transfer between stores: "5 from s1 to s2".
  const transfer = [
    change.moved,
    change.from_store && ` from ${change.from_store}`,
    change.to_store && ` to ${change.to_store}`,
  ];
  const parts = [transfer.join(""), reference, store && `store ${store}`, who].filter((part) => part !== "");
  return [`${id} ${describePieces(change)}`, ...parts].join(", ") + (reason && `: ${reason}`);
}

function describePieces({ kind, pieces, set_aside, available, sold, sold_at, missing }: StockChange): string {
  if (kind === "settled") {
    // Below level 15, the history only has the pieces that were in stock.
    const quantity = sold ?? Math.abs((pieces ?? 0) + (set_aside ?? 0));
    // A store also sells from its share while it is connected, and the history doesn't say which it was.
    const sale = sold_at === undefined ? "sold from a share" : `sold from a share on ${instant(sold_at)}`;
    const shortfall = missing ? `${count(missing)} missing, ` : "";
    return `−${count(quantity)} ${sale} (${shortfall}${count(available)} in central stock)`;
  }
  const moved =
    pieces === null || pieces === 0 ? fieldLabel(kind) : `${pieces > 0 ? "+" : "−"}${count(Math.abs(pieces))}`;
  return `${moved} (${count(available)} left)`;
}

export interface StockTask {
  readonly kind: "Top up" | "Count";
  readonly product: Product;
}

type Changed = { readonly available: number; readonly held?: number; readonly set_aside?: number };

interface StockFormProps {
  readonly task: StockTask;
  readonly onClose: () => void;
}

/** The form that tops up or counts a product. */
function StockForm({ task: { kind, product }, onClose }: StockFormProps) {
  const { connection, showToast } = useShared();
  const isCount = kind === "Count";
  const [{ available, set_aside: setAside }, setCurrent] = useState(product);
  const [typed, setTyped] = useState("");
  const reload = async () => setCurrent(await readProduct(connection, product.product_id));
  // A search's list isn't refreshed, so the product may have got shares since. If this fails, the toast still names them.
  useEffect(() => void reload().catch(() => undefined), []);
  const save: FormDialogProps["save"] = async ({ pieces, reference, reason, generated_by }, { key }) => {
    const { product_id } = product;
    const changed = isCount ? { counted: Number(pieces) } : { pieces: Number(pieces) };
    const given = Object.entries({ reference, reason, generated_by }).filter(([, text]) => text);
    const body = { product_id, ...changed, ...Object.fromEntries(given) };
    const subject = `${product.name} (${count(Number(pieces))} ${isCount ? "counted" : "received"})`;
    const { data } = await connection.post<One<Changed>>("api/v1/stock/changes", { body, key, subject });
    const held = data.held ? `, and ${count(data.held)} are held for orders` : "";
    const shares = data.set_aside ? `. ${sentence(sharesOnTop(Number(pieces), data.set_aside))}` : "";
    showToast(`${product.name}: ${count(data.available)} are available${held}${shares}`);
  };
  return (
    <FormDialog
      title={`${kind} ${product.name}`}
      action="Save"
      save={save}
      isRepeatable
      reload={reload}
      onClose={onClose}
    >
      <p>{count(available)} are available.</p>
      <div class="columns">
        <Field
          label={isCount ? "Counted quantity" : "Quantity received"}
          name="pieces"
          type="number"
          required
          min={isCount ? 0 : 1}
          onInput={({ currentTarget }) => setTyped(currentTarget.value)}
        />
        <Field
          label={isCount ? "Reason for a difference" : "Delivery"}
          name={isCount ? "reason" : "reference"}
          maxLength={200}
        />
        <Field label="Your name" name="generated_by" maxLength={200} />
      </div>
      {isCount && setAside > 0 && <SharesQuestion typed={typed} setAside={setAside} />}
    </FormDialog>
  );
}

/** Asks before a count that the stores' shares would come on top of. */
function SharesQuestion({ typed, setAside }: { readonly typed: string; readonly setAside: number }) {
  return (
    <>
      <p role="status">
        {/^\d+$/.test(typed)
          ? sentence(sharesOnTop(Number(typed), setAside))
          : `The stores' shares (${setAside}) come on top of the count, so leave them out.`}
      </p>
      <label class="check">
        <input type="checkbox" required /> My count leaves out the stores' shares
      </label>
    </>
  );
}
