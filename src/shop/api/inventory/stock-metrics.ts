import { STATUS_CODES } from "node:http";
import { BlockList, isIP } from "node:net";
import { Counter, Gauge, Histogram, type Registry } from "prom-client";
import { isLoopback } from "../../../lib/net/loopback.js";
import { DURATION_BUCKETS_SECONDS } from "../../../server/api/observability/buffered-metrics.js";
import type { FinishedRequest } from "../../../server/api/observability/request-metrics.js";

/** A finished request to the inventory port. */
export interface StockCall extends FinishedRequest<number> {
  /** The client's address. */
  readonly address: string;
  /** The store that the caller named. */
  readonly storeId: string;
  /** The number of events in the response. */
  readonly events: number;
}

/** Limits label cardinality, since callers control addresses and store ids. Further values are counted as "other". */
const VALUES_MAX = 100;
const OTHER = "other";

const PRIVATE = new BlockList();
for (const [network, bits] of [
  ["10.0.0.0", 8],
  ["172.16.0.0", 12],
  ["192.168.0.0", 16],
  ["169.254.0.0", 16],
] as const) {
  PRIVATE.addSubnet(network, bits);
}
PRIVATE.addSubnet("fc00::", 7, "ipv6");
PRIVATE.addSubnet("fe80::", 10, "ipv6");

const QUERIES: ReadonlyMap<string, string> = new Map([
  ["/v1/inventory", "list_products"],
  ["/v1/inventory/:productId", "get_product"],
]);

/** Tells `folio doctor` and Prometheus about a store that can't sell its shares. */
export function registerStoreGauge(registry: Registry, storeId: string, blockedPieces: () => number): void {
  new Gauge({
    name: "inventory_store_blocked_pieces",
    help: "Pieces that are set aside for this node's store, but that it can't sell",
    labelNames: ["store_id"],
    registers: [registry],
    collect() {
      this.set({ store_id: storeId }, blockedPieces());
    },
  });
}

/** Counts stock requests under the metric names that the old system's dashboards use. */
export class StockMetrics {
  readonly #requests: Counter;
  readonly #errors: Counter;
  readonly #duration: Histogram;
  readonly #updates: Counter;
  readonly #queries: Counter;
  readonly #events: Counter;
  readonly #addresses = new Set<string>();
  readonly #stores = new Set<string>();

  constructor(registry: Registry) {
    const registers = [registry];
    const client = ["client_ip", "client_ip_type"];
    const call = ["method", "endpoint", "status_code", "client_ip_type"];
    const counter = (name: string, help: string, labelNames: string[]) =>
      new Counter({ name, help, labelNames, registers });
    this.#requests = counter("inventory_api_requests_total", "Inventory requests that succeeded.", [
      ...call,
      "client_ip",
    ]);
    this.#errors = counter("inventory_api_errors_total", "Inventory requests that were rejected or failed.", [
      ...call,
      "client_ip",
      "error_type",
    ]);
    this.#duration = new Histogram({
      name: "inventory_api_request_duration_seconds",
      help: "Time from the first byte of an inventory request to the last byte of its response.",
      labelNames: call,
      buckets: [...DURATION_BUCKETS_SECONDS],
      registers,
    });
    this.#updates = counter("inventory_updates_total", "Requests that changed quantities.", ["store_id", ...client]);
    this.#queries = counter("inventory_products_queried_total", "Requests that read products.", [
      "operation",
      ...client,
    ]);
    this.#events = counter("inventory_events_retrieved_total", "Events returned to clients.", client);
  }

  answered({ method, route, status, address, storeId, events, seconds }: StockCall): void {
    const client_ip = boundedLabel(this.#addresses, address);
    const client_ip_type = addressType(address);
    const endpoint = route.replace(/:(\w+)/g, "{$1}");
    const call = { method, endpoint, status_code: String(status), client_ip_type };
    this.#duration.observe(call, seconds);
    if (status >= 400) {
      const error_type = (STATUS_CODES[status] ?? OTHER).toLowerCase().replaceAll(" ", "_");
      this.#errors.inc({ ...call, client_ip, error_type });
      return;
    }
    this.#requests.inc({ ...call, client_ip });
    const client = { client_ip, client_ip_type };
    const operation = method === "GET" ? QUERIES.get(route) : undefined;
    if (operation !== undefined) this.#queries.inc({ ...client, operation });
    if (method === "POST" && route === "/v1/inventory/updates") {
      this.#updates.inc({ ...client, store_id: boundedLabel(this.#stores, storeId) });
    }
    if (events > 0) this.#events.inc(client, events);
  }
}

function boundedLabel(values: Set<string>, value: string): string {
  if (values.has(value)) return value;
  if (values.size >= VALUES_MAX) return OTHER;
  values.add(value);
  return value;
}

function addressType(address: string): string {
  const plain = address.replace(/^::ffff:(?=\d+\.)/i, "");
  const version = isIP(plain);
  if (version === 0) return plain === "" ? "unknown" : "invalid";
  const family = version === 6 ? "ipv6" : "ipv4";
  if (isLoopback(plain)) return "localhost";
  return PRIVATE.check(plain, family) ? "internal" : "external";
}
