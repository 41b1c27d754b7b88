import type { Access } from "../../tools/console/access.js";
import { LoadState } from "../../tools/console/components/feedback.js";
import { loadBundle } from "../../tools/console/load-bundle.js";
import type { Page } from "../../tools/console/page.js";
import type { Address } from "../../tools/console/router.js";
import { useLoaded } from "../../tools/console/state.js";
import { OrderLinks } from "./parts/order-links.js";
import "./orders.css";

/** Whether the node has the shop's routes turned on (ORDERS_ENABLED). */
const isServed: Page["isServed"] = (cluster) => cluster.serves_orders;
/** Shop data belongs to no tenant, so these pages are hidden while a tenant is selected, and from tenants' keys. */
const isOffered = ({ tenant, isTenantKey }: Access) => tenant === "" && !isTenantKey;

function OnDemand(address: Address) {
  const views = useLoaded(() => loadBundle(import("./shop-views.js")), "shop");
  return views.value === undefined ? <LoadState of={views} /> : <views.value.ShopView {...address} />;
}

const view: Page["view"] = (address) => <OnDemand {...address} />;

/** Any caller can send this client id, so it only saves a lookup for numbers that are certainly not an order's. */
const numberNote: Page["numberNote"] = (found) =>
  found.client_id === "orders" && <OrderLinks number={found.full_number} />;

export const SHOP_PAGES: readonly Page[] = [
  { name: "orders", title: "Orders", isServed, isOffered, view, numberNote },
  { name: "stock", title: "Stock", isServed, isOffered, view },
  {
    name: "users",
    title: "Customers",
    // Customers can't be listed here if an external user service stores them.
    isServed: (cluster) => isServed(cluster) && !cluster.users_elsewhere,
    isOffered: (access) => isOffered(access) && access.may("reader", "allSequences"),
    view,
  },
];
