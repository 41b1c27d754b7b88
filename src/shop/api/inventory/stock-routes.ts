import type { RestApp } from "../../../api/rest/edge.js";
import { productRoutes } from "../orders/product-routes.js";
import { changeRoutes } from "./change-routes.js";
import type { StockPort } from "./port.js";
import { productListRoute } from "./product-list-route.js";

/** All that a node's own port answers about stock. */
export function stockRoutes(app: RestApp, stock: StockPort): void {
  productRoutes(app, stock);
  productListRoute(app, stock);
  changeRoutes(app, stock);
}
