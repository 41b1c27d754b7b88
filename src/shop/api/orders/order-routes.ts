import { randomUUID } from "node:crypto";
import { Type } from "typebox";
import { timeOf } from "../../../api/audit/filter.js";
import { requireIfMatch } from "../../../api/rest/etag.js";
import type { RestApp } from "../../../api/rest/types.js";
import { instantField } from "../../../api/schema/fields.js";
import { Problem } from "../../../api/schema/problem.js";
import { withUnknownFields } from "../../../api/schema/unknown-fields.js";
import type { UserDirectory, UserLookup } from "../users/directory.js";
import { accepted, badRequest } from "../wire/errors.js";
import {
  described,
  dialectFields,
  eitherBody,
  idParams,
  integerParameter,
  keyFields,
  keyOf,
  positiveInteger,
} from "../wire/field-schemas.js";
import { cursorQuery, sendCursorPage, windowOf } from "../wire/paging.js";
import { authorOf, routesOf } from "../wire/route-options.js";
import type { OrdersPort } from "./backend.js";
import { cartRequest, newCart, productId } from "./cart-fields.js";
import type { Dialect } from "./dialects.js";
import { invoiceRoutes } from "./invoice-routes.js";
import { orderChangeRoutes } from "./order-change-routes.js";
import { existingOrder, sendOrder } from "./order-response.js";
import { requireStart, strayRules } from "./read-only-fields.js";
import { orderResponses } from "./responses.js";
import { versionHeaders } from "./versions.js";

const newOrder = () =>
  Type.Object(
    {
      user_id: positiveInteger(),
      product_id: productId(),
      quantity: positiveInteger(),
      total_price: described(Type.Number({ exclusiveMinimum: 0 }), "a number above 0"),
      ...keyFields.body,
    },
    { examples: [{ user_id: 1, product_id: "PROD-001", quantity: 2, total_price: 99.98 }] },
  );

interface OrderParts {
  readonly orders: OrdersPort;
  /** The external user service; undefined if users are stored here. */
  readonly directory?: UserDirectory | undefined;
  readonly dialect: Dialect;
}

export function orderRoutes(app: RestApp, parts: OrderParts): void {
  const { orders, directory, dialect } = parts;
  const answers = orderResponses(dialect);
  const userOf = async (id: number): Promise<UserLookup> => {
    if (directory !== undefined) return directory.find(id);
    // The order was just read or placed at this node, so its state is recent enough.
    const user = orders.knownUser(id);
    return user === undefined ? { kind: "unknown" } : { kind: "known", user };
  };
  const { headers } = keyFields;
  const strays = strayRules("order", dialect);
  const route = routesOf("orders");
  const either = eitherBody(withUnknownFields(newCart(), strays.cart), withUnknownFields(newOrder(), strays.created));
  const placing = route(
    "placeOrder",
    "Place an order, of one product or with lines: it gets its invoice's number and takes its pieces from stock in the same step",
    { body: withUnknownFields(either, strays.created), headers },
    answers.created,
  );
  app.post("/orders", placing, async (request, reply) => {
    const { body } = request;
    const { user_id: userId } = body;
    // An order with lines is returned with its first line's product and quantity, so those may be sent back.
    const { product_id, quantity } = hasLines(body) ? (body.lines[0] ?? {}) : body;
    const chosen = { id: undefined, invoice_number: undefined, held_until: undefined };
    requireStart(body, { ...chosen, product_id, quantity, ...dialect.starts.order });
    const reference = keyOf(request) ?? `order ${randomUUID()}`;
    const foreignUser = directory !== undefined;
    // Local users are checked by apply, in the entry that places the order.
    const user = foreignUser ? requireActive(await userOf(userId), userId) : undefined;
    const uncheckedUser = user?.kind === "unreachable";
    const customer = user?.kind === "known" ? user.user : undefined;
    const ordering = { userId, reference, foreignUser, uncheckedUser, customer };
    const placed = hasLines(body)
      ? { ...ordering, cart: cartRequest(body), holdMs: body.hold_seconds && body.hold_seconds * 1000 }
      : { ...ordering, productId: body.product_id, quantity: body.quantity, totalPrice: body.total_price };
    const { order } = accepted(await orders.place(placed, authorOf(request)));
    return sendOrder(reply, 201, { order, dialect, found: user ?? (await userOf(userId)) });
  });
  const total = () => Type.Optional(described(Type.String({ pattern: "^[0-9]{1,15}([.][0-9]{1,4})?$" }), "an amount"));
  const filters = {
    ...{ user_id: Type.Optional(integerParameter("a whole number")), product_id: Type.Optional(productId()) },
    invoice_number: Type.Optional(described(Type.String({ minLength: 1, maxLength: 200 }), "an invoice's number")),
    ...{ from: Type.Optional(instantField), to: Type.Optional(instantField), min_total: total(), max_total: total() },
  };
  const listQuery = Type.Object({ ...cursorQuery, ...filters, ...dialectFields(dialect.fields.orderQuery) });
  app.get(
    "/orders",
    route("listOrders", "List orders, newest first", { querystring: listQuery }, answers.all),
    async (request, reply) => {
      const { query } = request;
      const filter = {
        userId: read(query.user_id, Number),
        productId: query.product_id,
        invoiceNumber: query.invoice_number,
        from: read(query.from, (text) => timeOf("from", text)),
        to: read(query.to, (text) => timeOf("to", text)),
        totalMin: read(query.min_total, Number),
        totalMax: read(query.max_total, Number),
        status: dialect.statusIn(query),
        deleted: dialect.asksForDeleted(query),
      };
      return sendCursorPage(reply, query, await orders.orders(filter, windowOf(query)), dialect.order);
    },
  );
  const one = { params: idParams, headers: versionHeaders };
  app.get("/orders/:id", route("getOrder", "One order", one, answers.one), async (request, reply) => {
    const order = await existingOrder(orders, Number(request.params.id));
    requireIfMatch(order.revision, request.headers);
    return sendOrder(reply, 200, { order, dialect, found: await userOf(order.userId) });
  });
  orderChangeRoutes(app, parts);
  invoiceRoutes(app, { orders, userOf });
}

/** Generated clients send `"lines": null` with an order of one product. */
function hasLines<Body extends object>(body: Body): body is Extract<Body, { lines: unknown }> {
  return "lines" in body && body.lines !== null;
}

function read(text: string | undefined, of: (text: string) => number): number | undefined {
  return text === undefined ? undefined : of(text);
}

/** @throws Problem */
function requireActive(found: UserLookup, id: number): UserLookup {
  if (found.kind === "unknown") throw new Problem("NOT_FOUND", `there is no user ${id}`);
  if (found.kind === "known" && !found.user.active) throw badRequest(`user ${id} is not active`);
  return found;
}
