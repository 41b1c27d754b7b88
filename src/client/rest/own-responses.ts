import { DECLARED_OWN_FIELDS } from "../../generated/routes.js";
import { propertiesOf } from "../../lib/properties.js";

type OwnFields = Readonly<Record<string, readonly string[]>>;

/**
 * For the routes that are written by hand, by their first segment: every successful response has at least one of these
 * fields. They leave out what gateways also send, such as `message`, `status` and `next`. test/client/responses.test.ts
 * checks the table against the API description.
 */
const OTHER_OWN_FIELDS: OwnFields = {
  batch: ["ranges"],
  events: ["events", "ticket"],
  health: ["ready"],
  next: ["full_number"],
  // The shop on the REST port
  "audit-logs": ["data"],
  orders: ["data"],
  products: ["data"],
  stock: ["data"],
  users: ["data"],
  // The inventory port and a store
  admin: ["allotments", "results"],
  inventory: ["products", "productId", "applied", "results", "events"],
  sync: ["storeId"],
};

/**
 * Tells Folio's responses from a 200 that a gateway produced itself. Only the body counts, because gateways add and
 * remove headers. No response counts on a route that the tables lack, so the check can't be skipped by mistake.
 * @param path as in `RestRequest`
 */
export function isFromFolio(path: string, body: unknown): boolean {
  const [route = ""] = path.replace(/^(api\/)?v1\//, "").split(/[/?]/);
  const tables: readonly OwnFields[] = [DECLARED_OWN_FIELDS, OTHER_OWN_FIELDS];
  return tables.some((table) => table[route]?.some((field) => field in propertiesOf(body)));
}
