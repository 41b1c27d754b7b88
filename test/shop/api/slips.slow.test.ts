import t from "tap";
import { refused } from "../../../src/shop/domain/inventory/outcome.js";
import { openStore } from "../backend/lone-store.js";
import { CART, openShop, SINGLE } from "./whole-shop.js";

type Fields = Readonly<Record<string, unknown>>;
type Request = { readonly body?: Fields; readonly query?: Fields };

const PAGE = { page: 2, page_size: 1 };
const TIMES = { from: "2027-01-01T00:00:00Z", to: "2028-01-01T00:00:00Z" };
const LINE = { product_id: "LAMP", quantity: 2, unit_price: 5, discount: 1, tax_rate: 19 };
const PRODUCT = {
  product_id: "LAMP",
  name: "Mug",
  available: 3,
  price: 4,
  location: "A",
  supplier: "B",
  reorder_level: 1,
};
const CAUSE = { product_id: "LAMP", version: 3, reason: "why", reference: "ref", generated_by: "Ada", store_id: "s1" };
const OLDER_PRODUCT = { productId: "LAMP", name: "Mug", available: 3, price: 4, version: 3 };
const UPDATE = { productId: "LAMP", delta: -1, version: 3, idempotencyKey: "k" };

/**
 * Valid sample requests for the routes that Folio added; `OLDER` has those that it took over from the older systems. A
 * sample is the query of a GET, otherwise the body. Filters are sent one at a time, because with several the result
 * could look right even if one was ignored.
 */
const OWN: Readonly<Record<string, readonly Fields[]>> = {
  "GET /api/v1/users": [PAGE, { search: "eve" }, { active: false }, { cursor: "before-1" }],
  "GET /api/v1/orders": [
    PAGE,
    ...alone({
      ...TIMES,
      user_id: 2,
      product_id: "X",
      invoice_number: "X",
      status: "shipped",
      min_total: 9,
      max_total: 0,
    }),
  ],
  "GET /api/v1/audit-logs": [
    PAGE,
    ...alone({ search: "X", actor: "X", action: "X", resource_type: "X", resource_id: 9, status: "deleted" }),
  ],
  "POST /api/v1/orders": [
    {
      ...CART,
      lines: [LINE],
      taxes_included: true,
      billing_address: "Main St",
      hold_seconds: 60,
      idempotency_key: "k",
    },
    { ...CART, total_price: 2 },
  ],
  "POST /api/v1/orders/{id}/credit-notes": [
    { lines: [{ line: 1, quantity: 1 }], reason: "why", restock: true, idempotency_key: "k" },
  ],
  "POST /api/v1/orders/{id}/credit-notes/{note}/void": [{ reason: "why" }],
  "GET /api/v1/products": [PAGE, { cursor: "after-Wg" }],
  "POST /api/v1/products": [PRODUCT],
  "PUT /api/v1/products": [{ products: [{ ...PRODUCT, version: 3, set_aside: 0 }], update: true, reason: "why" }],
  "GET /api/v1/stock/changes": alone({ ...TIMES, product_id: "X", page_size: 1, cursor: 1, after: 0 }),
  "POST /api/v1/stock/changes": [
    { ...CAUSE, pieces: 1, from_store: "s1", to_store: "s2", force: true },
    { ...CAUSE, counted: 5, subtract_unshipped: true },
  ],
  "GET /v1/admin/allotments": [{ storeId: "s2" }],
  "PUT /v1/admin/allotments/set": [{ allotments: [{ storeId: "s1", productId: "LAMP", quantity: 2, force: true }] }],
};
const OLDER: typeof OWN = {
  "POST /api/v1/users": [{ email: "eve@example.com", name: "Eve", age: 40 }],
  "PUT /api/v1/users/{id}": [{ name: "Eve", age: 40, active: false }],
  "POST /api/v1/orders": [{ ...SINGLE, idempotency_key: "k" }],
  "PUT /api/v1/orders/{id}": [{ status: "cancelled", reason: "why" }],
  "GET /v1/inventory": [{ offset: 1, limit: 1 }],
  "GET /v1/inventory/events": [{ offset: 1, limit: 1, wait: 1 }],
  "POST /v1/inventory/updates": [
    { ...UPDATE, storeId: "s1", numberSequence: "DN" },
    { storeId: "s1", updates: [UPDATE] },
  ],
  "POST /v1/admin/products/create": [{ products: [OLDER_PRODUCT] }],
  "PUT /v1/admin/products/set": [{ products: [OLDER_PRODUCT] }],
  "DELETE /v1/admin/products/delete": [{ productIds: ["LAMP"] }],
  "GET /v1/store/inventory": [{ offset: 1, limit: 1 }, { search: "X" }],
  "POST /v1/store/inventory/updates": [{ ...UPDATE, numberSequence: "DN" }],
  "POST /v1/store/inventory/batch-updates": [{ storeId: "s1", updates: [UPDATE] }],
};

/** Each row lists names that a caller might confuse, because other Folio routes, files or clients use them. */
const NAMESAKES = [
  "delta quantity pieces available counted count stock qty amount",
  "price unit_price total_price",
  "productId product_id sku",
  "storeId store_id store",
  "idempotencyKey idempotency_key key",
  "version expected_version if_version",
  "numberSequence sequence prefix",
  "updates products lines changes items productIds",
  "status order_status state",
  "active status",
  "limit page_size",
  "offset page cursor after",
  "wait wait_seconds",
].map((row) => row.split(" "));
/** Names that suggest an amount of money. The routes in `OWN` must reject them anywhere in a request. */
const OTHER_NAMES = ["amount", "vat", "Taxes", "coupon_code", "shippingCost"];
/** Unknown but harmless fields, which the older services' request shapes must ignore, and Folio's must reject. */
const BALLAST = { colour: "red", note: "by truck", timestamp: 17, metadata: "{}", snapshot: true, _: 1 };
/** The lists in `OWN` that the older services had too, with fewer filters. */
const OLDER_LISTS = /^GET \/api\/v1\/(users|orders|audit-logs)$/;

/** Splits an object into one object per field. */
function alone(fields: Fields): Fields[] {
  return Object.entries(fields).map((field) => Object.fromEntries([field]));
}

/** The typos and synonyms that a caller might send instead of `name`. `isOwn` is true for the routes in `OWN`. */
function otherNames(name: string, isOwn: boolean): readonly string[] {
  const places = [...name].map((_, place) => place);
  const swapped = places.map((at) => name.slice(0, at) + name.charAt(at + 1) + name.charAt(at) + name.slice(at + 2));
  // Short names get no added or dropped letters, because the result would be a different word, not a typo.
  const cut = name.length > 4 ? [name.slice(1), name.slice(0, -1), `${name}s`] : [];
  const recased = [name.toUpperCase(), name.replace("_", ""), name.replace(/[A-Z]/, "_$&").toLowerCase()];
  const namesakes = NAMESAKES.find(([first]) => first === name) ?? NAMESAKES.find((row) => row.includes(name)) ?? [];
  return [...new Set([...swapped, ...cut, ...recased, ...namesakes, ...(isOwn ? OTHER_NAMES : [])])];
}

/** Finds a body's list of objects, and returns its field name and its first item. */
function listIn(fields: Fields): readonly [string, Fields] | undefined {
  const found = Object.entries(fields).find(([, value]) => Array.isArray(value) && typeof value[0] === "object");
  return found && [found[0], Object(found[1])[0]];
}

/**
 * Yields every variant of the request with one slip: a field that is misspelt, renamed or in the wrong place.
 * @param valid the names that the route reads. A field is never renamed to one, which would be a valid request
 */
function* slipsOf(fields: Fields, isOwn: boolean, valid: readonly string[]): Generator<Required<Request>> {
  const [list = "", item = {}] = listIn(fields) ?? [];
  for (const name of Object.keys(fields)) {
    const { [name]: value, ...rest } = fields;
    const others = otherNames(name, isOwn).filter((other) => !valid.includes(other));
    for (const other of others) yield { body: { ...rest, [other]: value }, query: {} };
    yield { body: rest, query: { [name]: value } };
    if (list !== "" && list !== name) yield { body: { ...rest, [list]: [{ ...item, [name]: value }] }, query: {} };
  }
  if (list === "") return;
  for (const { body, query } of slipsOf(item, isOwn, Object.keys(item))) {
    yield { body: { ...fields, [list]: [body] }, query };
    if (Object.keys(query).length > 0) yield { body: { ...fields, ...query, [list]: [body] }, query: {} };
  }
}

t.test("no stock or order route silently ignores a misspelled or misplaced field", async (t) => {
  const { apps, stock, replica, place, orders } = await openShop(t);
  await place();
  await orders("POST", "/api/v1/orders/1/credit-notes", { lines: [{ line: 1, quantity: 1 }] });
  await stock.call("PUT", "/v1/admin/allotments/set", {
    allotments: [{ storeId: "s9", productId: "LAMP", quantity: 1 }],
  });
  const store = await openStore(t, replica, t.testdir());
  await store.backend.refresh();
  await store.backend.stop();
  t.teardown(() => store.app.close());
  // Record commands instead of applying them, so that every request sees the same state.
  const commands: string[] = [];
  store.backend.update = async (updates, { numberFrom }) => {
    commands.push(JSON.stringify([updates, numberFrom]));
    return updates.map(() => refused("server_error", "noted"));
  };
  replica.propose = (command, _deadlineMs, waiter) => {
    for (const { payload } of [command, ...(command.joined ?? [])])
      commands.push(Buffer.from(payload).toString("latin1"));
    waiter.fail("NOT_EXECUTED", "noted", 0);
  };
  // The store's routes are listed by hand, because it publishes no OpenAPI document here. The others are read from
  // theirs.
  const routes = new Map(
    Object.keys(OLDER).flatMap((route) => (route.includes("/store/") ? [[route, store.app] as const] : [])),
  );
  for (const app of [...Object.values(apps), stock.app]) {
    const { paths } = (await app.inject("/openapi.json")).json<{ paths: Record<string, Fields> }>();
    for (const [path, methods] of Object.entries(paths)) {
      const withFields = Object.keys(methods).filter((one) =>
        /"requestBody"|"in":"query"/.test(JSON.stringify(methods[one])),
      );
      for (const method of withFields) routes.set(`${method.toUpperCase()} ${path}`, app);
    }
  }
  // Sends a request, and returns a text for comparisons: its commands and response, or only its status if it was
  // rejected.
  const effectOf = async (route: string, { body, query }: Request) => {
    const [method, path = ""] = route.split(" ") as ["GET" | "POST", string];
    const parameters = new URLSearchParams(Object({ ...query, ...(method === "GET" && body) }));
    const answer = await routes.get(route)?.inject({
      method,
      url: `${path.replace(/\{(id|note)\}/g, "1")}?${parameters}`,
      ...(method !== "GET" && { payload: { ...body } }),
      headers: { "x-api-key": /admin|^P.*products/.test(route) ? "admin-demo" : "demo" },
    });
    const sent = commands
      .splice(0)
      .join()
      .replace(/[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}/g, "");
    const result = answer?.body.replace(/,"ignored_fields":\[.*\]\}$/, "}");
    if (sent !== "" || answer?.statusCode === 200) return `done: ${sent} ${result}`;
    return `${answer?.statusCode}`;
  };
  t.strictSame([...routes.keys()].sort(), Object.keys({ ...OWN, ...OLDER }).sort(), "the test covers every route");

  for (const [route, samples] of [...Object.entries(OWN), ...Object.entries(OLDER)]) {
    const isOwn = OWN[route] === samples;
    const valid = [...samples.flatMap(Object.keys), ...(route.startsWith("GET /api") ? ["cursor"] : [])];
    const wrong: object[] = [];
    for (const body of samples) {
      const meant = await effectOf(route, { body });
      const [list, item] = listIn(body) ?? [];
      const loaded = { ...body, ...BALLAST, ...(list && { [list]: [{ ...item, ...BALLAST }] }) };
      const withBallast = await effectOf(route, { body: loaded, query: { _: 1 } });
      const expected = isOwn && !OLDER_LISTS.test(route) ? "400" : meant;
      if (!meant.startsWith("done") || withBallast !== expected) wrong.push({ meant, withBallast });
      for (const slip of slipsOf(body, isOwn, valid)) {
        if (![meant, "400"].includes(await effectOf(route, slip))) wrong.push(slip);
      }
    }
    t.strictSame(
      wrong.map((one) => JSON.stringify(one)),
      [],
      `${route}: one field misspelt, renamed or moved has the same effect, or is rejected`,
    );
  }
});

t.test("a line that was read from an order may include its product's name, and `lines` may be null", async (t) => {
  const { orders } = await openShop(t);
  const statusOf = async (body: object) => (await orders("POST", "/api/v1/orders", body)).status;
  t.equal(await statusOf({ ...CART, lines: [{ ...LINE, line: 1, name: "A lamp" }] }), 201);
  t.equal(await statusOf({ ...SINGLE, lines: null }), 201);
  t.equal(await statusOf({ ...CART, product_id: null, quantity: null, hold_seconds: null }), 201);
});

t.test("null counts as absent in the fields of an order's other form, and in its lines", async (t) => {
  const { orders } = await openShop(t, { rejectsUnknownFields: true });
  const place = (body: object) => orders("POST", "/api/v1/orders", body);
  t.match(await place({ ...SINGLE, lines: null, currency: null, hold_seconds: null }), { status: 201 });
  const line = { product_id: "LAMP", quantity: 2, unit_price: null, discount: null, tax_rate: null };
  t.match(await place({ ...CART, lines: [line] }), { status: 201, body: { data: { total_price: 2 } } });
  t.match(await place({ ...CART, lines: [{ ...line, quantity: null }] }), { status: 400, text: /quantity/ });
  t.match(await place({ ...CART, lines: [{ ...line, tax_rat: null }] }), { status: 400, text: /tax_rat / });
  t.match(await place({ ...SINGLE, hold_seconds: 60 }), { status: 400, text: /hold_seconds/ });
});
