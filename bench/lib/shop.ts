import { randomUUID } from "node:crypto";
import { Agent } from "node:http";
import { setTimeout as pause } from "node:timers/promises";
import type { LocalCluster } from "../../src/tools/cli/launcher/launcher.js";
import type { NodePorts } from "../../src/tools/cli/launcher/ports.js";
import { httpCall } from "../chaos/http-call.js";
import { change, getJson, until } from "../endurance/rest-calls.js";

// Simulated customers who place orders during faults, and the checks of their orders afterwards.

const HOST = "127.0.0.1";
const PRODUCT = "SKU-001";
const DELIVERED = 1_000_000;
const PREFIX = "INV";
/**
 * The kinds of order: a single product, or a cart that is invoiced at once ("cart"), invoiced after payment ("paid"),
 * never paid ("unpaid"), or returned after delivery ("returned").
 */
const KINDS = ["product", "cart", "paid", "unpaid", "returned"] as const;
/** Each customer adds one piece to the stock after this many orders. */
const TOPPED_UP_EVERY = 4;
/** One in this many orders is cancelled. */
const CANCELLED_EVERY = 7;
const CALL_MS = 15_000;
const TRY_AGAIN_MS = 50;
const PAGE_SIZE = 100;

interface Order {
  readonly id: number;
  readonly quantity: number;
  readonly status: string;
  readonly invoice_number: string;
  readonly held_until?: string;
  readonly lines?: readonly { readonly quantity: number }[];
}

interface GapPage {
  readonly gaps: readonly { readonly state: string; readonly count: number }[];
  readonly next: string | null;
}

export interface Shop {
  readonly cluster: LocalCluster;
  /** The URL of the orders API at node `id`. */
  readonly orders: (id: number) => string;
  /** The origin of the stock API at node `id`. */
  readonly stock: (id: number) => string;
}

/**
 * A second set of ports for each node, used for the shop: `rest` for users, `grpc` for orders, and `peer` for stock.
 */
type MorePorts = (id: number) => NodePorts;

/** The environment that makes a node serve the users, orders and stock APIs on these ports. */
export function shopEnvironment({ rest, grpc, peer }: NodePorts): NodeJS.ProcessEnv {
  return {
    USERS_PORT: String(rest),
    ORDERS_PORT: String(grpc),
    INVENTORY_PORT: String(peer),
    ORDER_SERVICE_RATE_LIMIT: "1000000",
  };
}

/** Creates one product, and one user who orders it. */
export async function openShop(cluster: LocalCluster, more: MorePorts): Promise<Shop> {
  const products = [{ productId: PRODUCT, name: "Lamp", available: DELIVERED, price: 1 }];
  const isDone = (work: Promise<unknown>) =>
    work.then(
      () => true,
      () => false,
    );
  const stock = (id: number) => `http://${HOST}:${more(id).peer}`;
  await until("there is stock", () => isDone(change("POST", `${stock(1)}/v1/admin/products/create`, { products })));
  const user = { email: "ada@example.com", name: "Ada", age: 36 };
  await change("POST", `http://${HOST}:${more(1).rest}/api/v1/users`, user);
  return { cluster, stock, orders: (id) => `http://${HOST}:${more(id).grpc}/api/v1/orders` };
}

/** Concurrent customers. Each places one order at a time at any node, and retries each call until it succeeds. */
export class Customers {
  readonly #shop: Shop;
  readonly #agent = new Agent({ keepAlive: true });
  readonly #running: readonly Promise<void>[];
  /** The ids of the orders that were acknowledged. */
  readonly placed: number[] = [];
  /** How many pieces were added to the stock during the run. */
  delivered = 0;
  readonly #wanted: number;

  constructor(shop: Shop, { clients, draws }: { readonly clients: number; readonly draws: number }) {
    this.#shop = shop;
    this.#wanted = draws;
    this.#running = Array.from({ length: clients }, (_, place) => this.#buy(place));
  }

  get isDone(): boolean {
    return this.placed.length >= this.#wanted;
  }

  async #buy(place: number): Promise<void> {
    for (let turn = place; !this.isDone; turn++) {
      const kind = KINDS[turn % KINDS.length] ?? "product";
      const id = await this.#create("", orderOf(kind, (turn % 3) + 1), turn);
      this.placed.push(id);
      if (turn % TOPPED_UP_EVERY === 0) {
        await this.#post(
          (node) => `${this.#shop.cluster.rest(node)}/api/v1/stock/changes`,
          { product_id: PRODUCT, pieces: 1 },
          turn,
        );
        this.delivered++;
      }
      if (kind === "paid") await this.#setStatus(id, "confirmed", turn);
      if (kind === "returned") {
        await this.#setStatus(id, "delivered", turn);
        await this.#create(`/${id}/credit-notes`, { restock: true }, turn);
      } else if (this.placed.length % CANCELLED_EVERY === 0) await this.#setStatus(id, "cancelled", turn);
    }
  }

  /** @returns the new order's id */
  async #create(path: string, body: object, turn: number): Promise<number> {
    return ((await this.#post((node) => this.#shop.orders(node) + path, body, turn)) as { data: Order }).data.id;
  }

  async #post(urlAt: (node: number) => string, body: object, turn: number): Promise<unknown> {
    const headers = { "idempotency-key": randomUUID() };
    for (let node = turn; ; node++) {
      const url = new URL(urlAt(this.#nodeAt(node)));
      const call = await httpCall({ url, agent: this.#agent, body, headers, timeoutMs: CALL_MS });
      if (call.kind === "answered" && call.status < 300) return call.body;
      if (call.kind === "answered" && call.status !== 503) throw new Error(JSON.stringify(call.body));
      await pause(TRY_AGAIN_MS);
    }
  }

  /**
   * Retries until it succeeds. No idempotency key is needed, because setting the same status again changes nothing.
   */
  async #setStatus(id: number, status: string, turn: number): Promise<void> {
    for (let node = turn; ; node++) {
      const url = `${this.#shop.orders(this.#nodeAt(node))}/${id}`;
      const headers = { "content-type": "application/json" };
      const signal = AbortSignal.timeout(CALL_MS);
      const answer = await fetch(url, { method: "PUT", headers, body: JSON.stringify({ status }), signal }).then(
        async (response) => {
          await response.text();
          return response.status;
        },
        () => 503,
      );
      if (answer === 200) return;
      await pause(TRY_AGAIN_MS);
    }
  }

  #nodeAt(turn: number): number {
    const { ids } = this.#shop.cluster;
    return ids[turn % ids.length] ?? 1;
  }

  async finish(): Promise<void> {
    await Promise.all(this.#running);
    this.#agent.destroy();
  }
}

function orderOf(kind: (typeof KINDS)[number], quantity: number): object {
  if (kind === "product") return { user_id: 1, product_id: PRODUCT, quantity, total_price: 9.5 };
  const lines = [
    { product_id: PRODUCT, quantity, tax_rate: 19 },
    { product_id: PRODUCT, quantity: 1, discount: 0.5 },
  ];
  const held = kind === "paid" ? { hold_seconds: 60 } : kind === "unpaid" ? { hold_seconds: 1 } : {};
  return { user_id: 1, currency: "EUR", lines, ...held };
}

async function allOrders(url: string): Promise<Order[]> {
  const orders: Order[] = [];
  for (let page = 1; ; page++) {
    const { data } = await getJson<{ readonly data: readonly Order[] }>(`${url}?page_size=${PAGE_SIZE}&page=${page}`);
    orders.push(...data);
    if (data.length < PAGE_SIZE) return orders;
  }
}

/** Counts a sequence's void numbers. */
async function voidNumbers(url: string): Promise<number> {
  let total = 0;
  for (let after = ""; ; ) {
    const query = after === "" ? "" : `&after=${encodeURIComponent(after)}`;
    const page = await getJson<GapPage>(`${url}?limit=${PAGE_SIZE}${query}`);
    for (const { state, count } of page.gaps) total += state === "void" ? count : 0;
    if (page.next === null) return total;
    after = page.next;
  }
}

/** Sums all changes in the stock's history. */
async function sumStockHistory(url: string): Promise<number> {
  interface HistoryPage {
    readonly data: readonly { readonly pieces: number }[];
    readonly meta: { readonly next_cursor?: string };
  }
  let sum = 0;
  for (let cursor: string | undefined = ""; cursor !== undefined; ) {
    const page: HistoryPage = await getJson(cursor === "" ? url : `${url}&cursor=${cursor}`);
    sum += page.data.reduce((all, { pieces }) => all + pieces, 0);
    cursor = page.meta.next_cursor;
  }
  return sum;
}

/**
 * Checks that every invoice has its own number, that every issued number is accounted for, and that the stock adds
 * up.
 */
export async function judgeOrders(
  shop: Shop,
  { placed, delivered }: Pick<Customers, "placed" | "delivered">,
): Promise<{ readonly count: number; readonly cancelled: number; readonly faults: readonly string[] }> {
  let orders: readonly Order[] = [];
  await until("what nobody paid for is released", async () => {
    orders = await allOrders(shop.orders(1));
    return orders.every((order) => order.held_until === undefined);
  });
  const faults: string[] = [];
  const known = new Set(orders.map(({ id }) => id));
  if (known.size !== orders.length || known.size !== placed.length || !placed.every((id) => known.has(id))) {
    faults.push(`${new Set(placed).size} orders were answered, and ${known.size} are there`);
  }
  const status = await getJson<{ total_generated: number }>(`${shop.cluster.rest(1)}/api/v1/status/${PREFIX}`);
  // Customers return every delivered order, so each must have one credit note.
  const returned = orders.filter(({ status }) => status === "delivered");
  const notes: string[] = [];
  for (const { id } of returned) {
    const url = `${shop.orders(1)}/${id}/invoice`;
    const { data } = await getJson<{ readonly data: { credit_notes: readonly { number: string }[] } }>(url);
    notes.push(...data.credit_notes.map(({ number }) => number));
  }
  const invoices = orders.flatMap((order) => (order.invoice_number === "" ? [] : order.invoice_number));
  const numbers = new Set([...invoices, ...notes]);
  if (numbers.size !== invoices.length + notes.length || status.total_generated !== numbers.size) {
    faults.push(`${invoices.length} invoices and ${notes.length} credit notes, but ${status.total_generated} numbers`);
  }
  if (notes.length !== returned.length) faults.push(`${returned.length} came back, with ${notes.length} credit notes`);
  const cancelled = orders.filter(({ status }) => status === "cancelled");
  const voided = await voidNumbers(`${shop.cluster.rest(1)}/api/v1/gaps/${PREFIX}`);
  const unexplained = cancelled.filter((order) => order.invoice_number !== "").length - voided;
  if (unexplained !== 0) faults.push(`${unexplained} numbers of cancelled orders are not void`);
  const kept = orders.filter(({ status }) => status !== "cancelled" && status !== "delivered");
  const sold = kept.flatMap((order) => order.lines ?? [order]).reduce((sum, { quantity }) => sum + quantity, 0);
  const response = await fetch(`${shop.stock(1)}/v1/inventory/${PRODUCT}`, { headers: { "x-api-key": "demo" } });
  const { available } = (await response.json()) as { readonly available: number };
  const came = DELIVERED + delivered;
  if (sold + available !== came) faults.push(`${sold} sold and ${available} left are not ${came}`);
  const told = await sumStockHistory(`${shop.cluster.rest(1)}/api/v1/stock/changes?page_size=${PAGE_SIZE}`);
  if (told !== available) faults.push(`the history of stock comes to ${told} pieces, and ${available} are left`);
  return { count: orders.length, cancelled: cancelled.length, faults };
}
