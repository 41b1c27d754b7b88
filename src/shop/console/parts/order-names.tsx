import { useRef } from "preact/hooks";
import { CallFailure, type Connection } from "../../../tools/console/api/connection.js";
import { count } from "../../../tools/console/format.js";
import { useLoaded, useShared } from "../../../tools/console/state.js";
import { type Invoice, type One, type Order, readProduct, type User } from "../shop.js";

/** Lists an order's pieces, such as "2 × Lamp, 1 × Mug". */
export function Items({ order }: { readonly order: Order }) {
  const { connection } = useShared();
  // An order without lines only has its product's id.
  const id = order.lines === undefined ? order.product_id : "";
  const { value } = useLoaded(async (signal) => (id === "" ? undefined : readProduct(connection, id, signal)), id);
  const lines = order.lines ?? [{ quantity: order.quantity, name: value?.name ?? id }];
  return <>{lines.map(({ quantity, name }) => `${count(quantity)} × ${name}`).join(", ")}</>;
}

/** Returns a function that names an order's customer, since lists of orders only have their ids. */
export function useCustomerNames(orders: readonly Order[]): (order: Order) => string {
  const { connection, cluster } = useShared();
  const byCustomer = new Map(orders.map((order) => [order.user_id, order]));
  // The names stay while a new order makes them load again.
  const known = useRef<ReadonlyMap<number, string>>(new Map());
  const { value } = useLoaded(async (signal) => {
    const read = async (order: Order) =>
      [order.user_id, await readCustomerName(connection, order, cluster?.users_elsewhere === true, signal)] as const;
    return new Map(await Promise.all([...byCustomer.values()].map(read)));
  }, [...byCustomer.keys()].sort().join());
  known.current = value ?? known.current;
  return ({ user, user_id: id }) => user?.name ?? known.current.get(id) ?? "…";
}

async function readCustomerName(connection: Connection, order: Order, isElsewhere: boolean, signal: AbortSignal) {
  const { id, user_id: userId, user } = order;
  try {
    return (user ?? (await connection.get<One<User>>(`api/v1/users/${userId}`, { signal })).data).name;
  } catch (error) {
    // The invoice keeps the name of a customer who was deleted, or is in an external service.
    const invoice = await connection
      .get<One<Invoice>>(`api/v1/orders/${id}/invoice`, { signal })
      .catch(() => undefined);
    const isDeleted = !isElsewhere && error instanceof CallFailure && error.status === 404;
    return `${invoice?.data.customer?.name ?? `Customer ${userId}`}${isDeleted ? " (deleted)" : ""}`;
  }
}
