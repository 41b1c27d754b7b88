import type { Address } from "../../tools/console/router.js";
import { CartPage } from "./pages/cart.js";
import { OrderPage } from "./pages/order.js";
import { OrdersPage } from "./pages/orders.js";
import { StockPage } from "./pages/stock.js";
import { UsersPage } from "./pages/users.js";

/** The shop's pages. They are a separate bundle (`scripts/console.mjs`), because most visits never need them. */
export function ShopView({ path: [page, id], query }: Address) {
  if (page === "stock") return <StockPage query={query} />;
  if (page === "users") return <UsersPage query={query} />;
  if (id === undefined) return <OrdersPage query={query} />;
  return id === "new" ? <CartPage /> : <OrderPage key={id} id={id} />;
}
