import { Empty, Failure } from "../../../tools/console/components/feedback.js";
import { ChoiceField, Field } from "../../../tools/console/components/field.js";
import { type Column, Table } from "../../../tools/console/components/table.js";
import { count, instant } from "../../../tools/console/format.js";
import { linkTo, showResults } from "../../../tools/console/router.js";
import { useLoaded, useShared } from "../../../tools/console/state.js";
import { Items, useCustomerNames } from "../parts/order-names.js";
import { Pager } from "../parts/pager.js";
import { Status } from "../parts/status.js";
import { type List, type Order, priceText } from "../shop.js";

const PAGE = 20;
const EVERY_MS = 3000;
const STATUSES = ["", "pending", "confirmed", "shipped", "delivered", "cancelled"] as const;
const FILTERS = ["invoice_number", "status", "product_id", "user_id"] as const;

/**
 * Lists orders, newest first. The filters are in the URL, so each view can be linked to. `may("drawer", "allSites")`
 * asks whether the API key may draw, and isn't restricted to some sites.
 */
export function OrdersPage({ query }: { readonly query: URLSearchParams }) {
  const { connection, may } = useShared();
  const filters = Object.fromEntries(FILTERS.map((name) => [name, query.get(name) ?? ""]));
  const params = { ...filters, cursor: query.get("cursor") ?? "", page_size: PAGE };
  const load = async (signal: AbortSignal) => {
    const find = (number: string) =>
      connection.get<List<Order>>("api/v1/orders", { query: { ...params, invoice_number: number }, signal });
    const typed = filters["invoice_number"] ?? "";
    const found = await find(typed);
    // Most invoice numbers are uppercase, but few people type them that way.
    return found.data.length > 0 || typed === typed.toUpperCase() ? found : find(typed.toUpperCase());
  };
  const { value, error } = useLoaded(load, JSON.stringify(params), EVERY_MS);
  const choose = (event: SubmitEvent): void => {
    event.preventDefault();
    const given = new FormData(event.currentTarget as HTMLFormElement);
    showResults(linkTo(["orders"], Object.fromEntries(FILTERS.map((name) => [name, readField(given, name)]))));
  };
  const isFiltered = FILTERS.some((name) => filters[name] !== "");
  return (
    <>
      <div class="title">
        <h1>Orders</h1>
        <span class="aside">{value !== undefined && count(value.meta.total_count)}</span>
        {may("drawer", "allSites") && (
          <a class="button primary" href={linkTo(["orders", "new"])}>
            New order
          </a>
        )}
      </div>
      <form class="draw filters" key={query.toString()} onSubmit={choose}>
        <Field
          label="Invoice or credit note"
          name="invoice_number"
          maxLength={200}
          defaultValue={filters["invoice_number"]}
        />
        <ChoiceField
          label="Status"
          name="status"
          choices={STATUSES.map((status) => [status, status || "any"])}
          chosen={query.get("status") ?? ""}
        />
        <Field
          label="Product"
          name="product_id"
          maxLength={200}
          placeholder="SKU-001"
          defaultValue={filters["product_id"]}
        />
        <label>
          Customer number
          <input name="user_id" inputMode="numeric" pattern="[0-9]{1,15}" defaultValue={filters["user_id"]} />
        </label>
        <button type="submit">Show</button>
      </form>
      <Failure error={error} />
      {value !== undefined && (
        <>
          <OrderTable orders={value.data} isFiltered={isFiltered} />
          <Pager meta={value.meta} path="orders" query={filters} />
        </>
      )}
    </>
  );
}

function readField(form: FormData, name: string): string {
  return String(form.get(name) ?? "").trim();
}

function OrderTable({ orders, isFiltered }: { readonly orders: readonly Order[]; readonly isFiltered: boolean }) {
  const nameOf = useCustomerNames(orders);
  if (orders.length === 0) {
    return <Empty>{isFiltered ? "No orders match." : "No orders yet."}</Empty>;
  }
  const columns: readonly Column<Order>[] = [
    {
      title: "Order",
      cell: (order) => (
        <>
          <a href={linkTo(["orders", String(order.id)])}>{order.id}</a>
          <span class="aside">
            <Items order={order} />
          </span>
        </>
      ),
      sortKey: ({ id }) => id,
    },
    {
      title: "Invoice",
      cell: ({ invoice_number: number, status }) => <span class={status === "cancelled" ? "void" : ""}>{number}</span>,
      sortKey: ({ invoice_number: number }) => number,
      class: "full-number",
    },
    { title: "Customer", cell: nameOf, sortKey: nameOf },
    {
      title: "Total",
      cell: ({ total_price: total, currency }) => priceText(total, currency),
      sortKey: ({ total_price: total }) => total,
      class: "number short",
    },
    { title: "Status", cell: (order) => <Status order={order} />, sortKey: ({ status }) => status },
    {
      title: "Ordered",
      cell: ({ created_at: time }) => instant(time),
      sortKey: ({ created_at: time }) => time,
      class: "short wide",
    },
  ];
  return <Table label="Orders" rows={orders} columns={columns} keyOf={({ id }) => id} />;
}
