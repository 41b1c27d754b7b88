import { propertiesOf } from "../../lib/properties.js";

/**
 * By the first segment of a route: every successful response has at least one of these fields. They leave out what
 * gateways also send, such as `message`, `status` and `next`. test/client/responses.test.ts checks the table against
 * the API description.
 */
const OWN_FIELDS: Readonly<Record<string, readonly string[]>> = {
  audit: ["records", "message_id"],
  batch: ["ranges"],
  checkpoints: ["checkpoints"],
  cluster: ["cluster_id", "leader_id", "members", "skipping", "was_skipping", "auto_create", "time"],
  config: ["prefix"],
  confirm: ["full_number", "results"],
  dates: ["full_number"],
  demo: ["steps"],
  documents: ["results"],
  events: ["events", "ticket"],
  gaps: ["gaps"],
  health: ["ready"],
  import: ["prefix", "message_id"],
  imports: ["imports"],
  keys: ["callers", "role"],
  next: ["full_number"],
  numbers: ["full_number", "ranges", "numbers", "sequences"],
  overlaps: ["overlaps"],
  periods: ["prefix", "period"],
  preview: ["full_numbers"],
  release: ["full_number", "results"],
  reservations: ["full_number"],
  reset: ["new_value"],
  sequences: ["prefix", "issued", "sequences"],
  status: ["prefix"],
  summary: ["months"],
  tenants: ["tenant", "tenants"],
  unconfirmed: ["numbers"],
  validate: ["series"],
  void: ["full_number", "results"],
  warnings: ["warnings"],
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
 * remove headers. No response counts on a route that the table lacks, so the check can't be skipped by mistake.
 * @param path as in `RestRequest`
 */
export function isFromFolio(path: string, body: unknown): boolean {
  const [route = ""] = path.replace(/^(api\/)?v1\//, "").split(/[/?]/);
  return OWN_FIELDS[route]?.some((field) => field in propertiesOf(body)) ?? false;
}
