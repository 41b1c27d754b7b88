import type { RestApp } from "../../../api/rest/types.js";
import type { StockPort } from "../inventory/backend.js";
import { changeRoutes } from "./change-routes.js";
import { productListRoute } from "./list-route.js";
import { productRoutes } from "./product-routes.js";

/** Registers all of Folio's own stock routes. */
export function stockRoutes(app: RestApp, stock: StockPort): void {
  productRoutes(app, stock);
  productListRoute(app, stock);
  changeRoutes(app, stock);
}
