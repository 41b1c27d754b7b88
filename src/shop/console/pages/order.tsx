import { CallFailure, type Connection } from "../../../tools/console/api/connection.js";
import { DialogButton, Opener } from "../../../tools/console/components/dialog-button.js";
import { Failure } from "../../../tools/console/components/feedback.js";
import { Field } from "../../../tools/console/components/field.js";
import { Records } from "../../../tools/console/components/records.js";
import { callerName, count, instant } from "../../../tools/console/format.js";
import { changesOf } from "../../../tools/console/numbers/document-numbers.js";
import { findNumbers } from "../../../tools/console/numbers/numbers-page.js";
import { linkTo } from "../../../tools/console/router.js";
import { useLoaded, useShared } from "../../../tools/console/state.js";
import { useWrite, WriteFailure } from "../../../tools/console/writes/use-write.js";
import { CreditForm } from "../parts/credit-notes.js";
import { InvoiceCard } from "../parts/invoice-card.js";
import { Items, useCustomerNames } from "../parts/order-names.js";
import { Status } from "../parts/status.js";
import {
  hasCredits,
  type Invoice,
  type List,
  NEXT_STATUS,
  type One,
  type Order,
  type OrderStatus,
  priceText,
  readProduct,
} from "../shop.js";

const EVERY_MS = 2000;
/** The page shows at most this many changes of an order. */
const CHANGES_MAX = 50;

/** Only the invoice has the taxes and the refunded amounts, and knows whether its number was voided. */
async function readOrder(connection: Connection, path: string, signal: AbortSignal) {
  const order = await connection.versioned<One<Order>>(path, { signal });
  const isInvoiced = order.data.invoice_number !== "";
  const invoice = isInvoiced ? await connection.get<One<Invoice>>(`${path}/invoice`, { signal }) : undefined;
  return { ...order, invoice: invoice?.data };
}

/** The page of one order, with its number's history and the remaining stock. */
export function OrderPage({ id }: { readonly id: string }) {
  const { connection, may, showToast } = useShared();
  const path = `api/v1/orders/${encodeURIComponent(id)}`;
  const { value, error } = useLoaded((signal) => readOrder(connection, path, signal), id, EVERY_MS);
  const statusWrite = useWrite();
  if (value === undefined) return <Failure error={error} />;
  const { data: order, etag, invoice } = value;
  // An order with line items can't be reopened once its invoice was cancelled.
  const isFinal = order.status === "cancelled" && order.lines !== undefined && order.invoice_number !== "";
  // "everything" requires an API key that isn't restricted to some sites or prefixes.
  const mayChange = may("drawer", "everything");
  const next = isFinal || !mayChange ? undefined : NEXT_STATUS[order.status];
  const advance = async (status: OrderStatus): Promise<void> => {
    const { data } = await connection.put<One<Order>>(path, { status }, etag);
    showToast(`Order ${id} is ${data.status}`);
  };
  const cancel = async ({ reason }: Readonly<Record<string, string>>): Promise<void> => {
    const { data } = await connection.put<One<Order>>(path, { status: "cancelled", reason }, etag);
    const numberState = data.cancellation?.number_gone ? "no longer in its sequence" : "void";
    showToast(
      `Order ${id} is cancelled${order.invoice_number === "" ? "" : `, and ${order.invoice_number} is ${numberState}`}`,
    );
  };
  const isOpen = mayChange && order.status !== "cancelled";
  const mayCredit = isOpen && invoice?.void === false && order.fully_credited !== true;
  return (
    <>
      <div class="title">
        <h1>Order {order.id}</h1>
        <Status order={order} invoice={invoice} />
        <DialogButton
          label="Cancel the order"
          class="risky"
          title={`Cancel order ${order.id}`}
          action="Cancel the order"
          dismissal="Keep the order"
          isDangerous
          if={isOpen && canCancel(order, invoice)}
          save={cancel}
        >
          <p>
            {invoice?.void === false && `${order.invoice_number} is voided permanently, with your reason. `}
            Returned to stock: <Items order={order} />
            {hasCredits(order) && ", except what was credited"}. These changes are applied together or not at all.
          </p>
          <Field label="Reason" name="reason" required maxLength={500} placeholder="the customer changed their mind" />
        </DialogButton>
        <Opener label="Issue a credit note" if={mayCredit}>
          {(close) => invoice && <CreditForm order={order} invoice={invoice} onClose={close} />}
        </Opener>
        {next !== undefined && !statusWrite.isLocked && (
          <button
            type="button"
            class="primary"
            disabled={statusWrite.isBusy}
            onClick={() => void statusWrite.run(() => advance(next.status))}
          >
            {next.action}
          </button>
        )}
        {/* The order may have moved on, and a second click must not take it a further step. */}
        {statusWrite.isLocked && (
          <button type="button" class="primary" onClick={statusWrite.discard}>
            Show the current state
          </button>
        )}
      </div>
      <WriteFailure write={statusWrite} />
      <Failure error={error} />
      <Steps status={order.status} />
      <Facts order={order} invoice={invoice} />
      {invoice !== undefined && <InvoiceCard order={order} invoice={invoice} />}
      <div class="columns">
        <History order={order} />
        {order.invoice_number !== "" && <NumberHistory key={invoice?.void} order={order} />}
        <Stock order={order} />
      </div>
    </>
  );
}

/** A delivered or credited order with line items can only be credited, unless its invoice is void. */
function canCancel(order: Order, invoice: Invoice | undefined): boolean {
  if (order.lines === undefined) return !hasCredits(order);
  return invoice?.void === true || (order.status !== "delivered" && !hasCredits(order));
}

const STEPS: readonly (readonly [OrderStatus, string])[] = [
  ["pending", "Ordered"],
  ["confirmed", "Paid"],
  ["shipped", "Shipped"],
  ["delivered", "Delivered"],
];

/** Shows an order's progress through its statuses. */
function Steps({ status }: { readonly status: OrderStatus }) {
  const reached = STEPS.findIndex(([step]) => step === status);
  if (status === "cancelled") return null;
  return (
    <ol class="life" aria-label="Order progress">
      {STEPS.map(([step, name], index) => (
        <li key={step} class={index <= reached ? "done" : ""} aria-current={index === reached ? "step" : undefined}>
          {name}
        </li>
      ))}
    </ol>
  );
}

function Facts({ order, invoice }: { readonly order: Order; readonly invoice: Invoice | undefined }) {
  const { invoice_number: number, currency } = order;
  const nameOf = useCustomerNames([order]);
  const notes = invoice?.credit_notes.filter((note) => !note.void) ?? [];
  const refunded = notes.reduce((sum, note) => sum + note.total_price, 0);
  return (
    <dl class="figures">
      <div>
        <dt>Invoice</dt>
        <dd class="full-number">
          <span class={invoice?.void ? "void" : ""}>{number || "once it is paid"}</span>{" "}
          {invoice?.void && <span class="status cancelled">void</span>}
        </dd>
      </div>
      <div>
        <dt>Customer</dt>
        <dd>{nameOf(order)}</dd>
      </div>
      <div>
        <dt>Product</dt>
        <dd>
          <Items order={order} />
        </dd>
      </div>
      <div>
        <dt>Total</dt>
        <dd>{priceText(order.total_price, currency)}</dd>
        {notes.length > 0 && <dd class="bad-text">{priceText(refunded, currency)} refunded</dd>}
      </div>
    </dl>
  );
}

interface Change {
  readonly id: number;
  readonly actor: string;
  readonly description: string;
  readonly created_at: string;
}

/** Lists an order's changes, oldest first. */
function History({ order: { id, updated_at: version } }: { readonly order: Order }) {
  const { connection } = useShared();
  const query = { resource_type: "order", resource_id: id, page_size: CHANGES_MAX };
  const { value, error } = useLoaded<List<Change>>(
    (signal) => connection.get("api/v1/audit-logs", { query, signal }),
    `${id} ${version}`,
  );
  return (
    <section class="card">
      <h2>What happened</h2>
      <Failure error={error} />
      <ol class="log">
        {[...(value?.data ?? [])].reverse().map((change) => (
          <li key={change.id}>
            <time>{instant(change.created_at)}</time> {change.description}
            {change.actor !== "" && (
              <span class="aside"> by {callerName({ principal: change.actor, generated_by: "" })}</span>
            )}
          </li>
        ))}
      </ol>
    </section>
  );
}

/** Shows the history of the order's invoice number. */
function NumberHistory({ order: { id, invoice_number: invoice, updated_at: version } }: { readonly order: Order }) {
  const { connection, patterns } = useShared();
  const { value, error } = useLoaded(
    (signal) => findNumbers(connection, { term: invoice, patterns }, signal),
    `${invoice} ${version}`,
  );
  // A tenant's sequence may have issued the same text. Orders belong to no tenant, so prefer numbers without one.
  const withoutTenant = value?.numbers.filter(({ tenant }) => tenant === undefined);
  const numbers = withoutTenant?.length ? withoutTenant : value?.numbers;
  // The number's timeline: its draw, and then its later changes, such as a void. If it was drawn more than once,
  // not every draw is this order's.
  const records = numbers?.flatMap((found) => [
    {
      ...found,
      kind: "drawn",
      time: found.generated_at,
      first_full_number: invoice,
      document_ref: numbers.length === 1 ? `order ${id}` : found.document_ref,
    },
    ...changesOf(found),
  ]);
  return (
    <section class="card">
      <h2>
        Invoice <a href={linkTo(["numbers"], { q: invoice, prefix: numbers?.[0]?.prefix })}>{invoice}</a>
      </h2>
      <Failure error={error} />
      <Records records={records ?? []} />
    </section>
  );
}

/** Shows what is left of each of the order's products. */
function Stock({ order }: { readonly order: Order }) {
  const { connection } = useShared();
  const ids = [...new Set((order.lines ?? [order]).map(({ product_id: id }) => id))];
  const read = async (id: string, signal: AbortSignal) => {
    try {
      return { id, product: await readProduct(connection, id, signal) };
    } catch (error) {
      if (error instanceof CallFailure && error.status === 404) return { id, product: undefined };
      throw error;
    }
  };
  // Each product takes a request, so a long order is polled less often.
  const { value, error } = useLoaded(
    (signal) => Promise.all(ids.map((id) => read(id, signal))),
    `${order.id} ${order.updated_at}`,
    EVERY_MS * ids.length,
  );
  return (
    <section class="card">
      <h2>Stock</h2>
      <Failure error={error} />
      {value?.map(({ id, product }) =>
        product === undefined ? (
          <p key={id} class="aside">
            {id} is not tracked in stock.
          </p>
        ) : (
          <p key={id}>
            {product.name}: <strong>{count(product.available)}</strong> left
          </p>
        ),
      )}
    </section>
  );
}
