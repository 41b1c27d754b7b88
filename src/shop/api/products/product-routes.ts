import { type Static, type TSchema, Type } from "typebox";
import type { RestApp } from "../../../api/rest/edge.js";
import { Problem } from "../../../api/wire/problem.js";
import { withStrays } from "../../../api/wire/stray-fields.js";
import type { Product } from "../../domain/inventory/state.js";
import type { StockPort } from "../inventory/port.js";
import { ANSWERS } from "../orders/answer-schemas.js";
import { sendData } from "../wire/envelope.js";
import { accepted } from "../wire/errors.js";
import { described, noQuery, timeText } from "../wire/field-schemas.js";
import { pageQuery, sendPage, windowOf } from "../wire/paging.js";
import { stockAuthorOf } from "../wire/route-options.js";

const ID_LENGTH_MAX = 200;

const productId = () =>
  described(Type.String({ minLength: 1, maxLength: ID_LENGTH_MAX }), `a text of 1 to ${ID_LENGTH_MAX} characters`);
const optional = {
  location: Type.Optional(described(Type.String({ maxLength: ID_LENGTH_MAX }), "where its pieces lie")),
  supplier: Type.Optional(described(Type.String({ maxLength: ID_LENGTH_MAX }), "who delivers it")),
  reorder_level: Type.Optional(
    described(
      Type.Integer({ minimum: 0, maximum: Number.MAX_SAFE_INTEGER }),
      "a whole number from 0 on: an event tells when no more than that are available; 0: none does",
    ),
  ),
};
const productParams = Type.Object({ product_id: productId() });
export const newProduct = withStrays(
  Type.Object(
    {
      product_id: productId(),
      name: productId(),
      available: described(Type.Integer({ minimum: 0, maximum: Number.MAX_SAFE_INTEGER }), "a whole number from 0 on"),
      price: described(Type.Number({ minimum: 0 }), "a number from 0 on"),
      ...optional,
    },
    { examples: [{ product_id: "SKU-001", name: "Lamp", available: 10, price: 39.9 }] },
  ),
  { sentBack: ["version", "set_aside", "updated_at"], readIf: ["updated_at"] },
);

const listQuery = {
  ...pageQuery,
  cursor: Type.Optional(
    described(Type.String({ pattern: "^after-[\\w-]{1,1200}$" }), "next_cursor of an answer's meta, in place of page"),
  ),
};

/** What orders take their pieces from. */
export function productRoutes(app: RestApp, stock: StockPort): void {
  const route = <Schema extends Record<string, TSchema>>(operationId: string, summary: string, schema: Schema) => {
    return { operationId, summary, tags: ["orders"], ...schema };
  };
  app.get(
    "/products",
    {
      config: { access: "reader", isForHeld: true },
      schema: {
        ...route("listProducts", "List products, by id", {
          querystring: Type.Object(listQuery),
        }),
        response: ANSWERS.products,
      },
    },
    async ({ query }, reply) => {
      const { cursor, ...page } = query;
      if (cursor !== undefined && page.page !== undefined) windowOf(query);
      const { offset, limit } = windowOf(page);
      const behind = cursor === undefined ? undefined : Buffer.from(cursor.slice(6), "base64url").toString();
      const { products, total } = await stock.products({ offset, limit: limit + 1, behind });
      const last = products[limit - 1];
      const next =
        products.length > limit && last !== undefined
          ? `after-${Buffer.from(last.productId).toString("base64url")}`
          : undefined;
      return sendPage(reply, page, { items: products.slice(0, limit), total, next }, shownProduct);
    },
  );
  app.get(
    "/products/:product_id",
    {
      config: { access: "reader", isForHeld: true },
      schema: {
        ...route("getProduct", "One product", { params: productParams, ...noQuery }),
        response: ANSWERS.product,
      },
    },
    async ({ params: { product_id: id } }, reply) => {
      const product = await stock.product(id);
      if (product === undefined) throw new Problem("NOT_FOUND", `there is no product ${id}`);
      return sendData(reply, 200, shownProduct(product));
    },
  );
  app.post(
    "/products",
    {
      config: { access: "operator", isForHeld: true },
      schema: {
        ...route("createProduct", "Create a product that orders take from stock", { body: newProduct }),
        response: ANSWERS.productCreated,
      },
    },
    async (request, reply) => {
      const { body } = request;
      const products = [{ ...changeOf(body), ...asNew(body) }];
      const [outcome] = await stock.change({
        author: stockAuthorOf(request),
        body: { $case: "create", value: { products } },
      });
      accepted(outcome);
      const { product_id: id, name, available, price } = body;
      return sendData(reply, 201, { product_id: id, name, available, price });
    },
  );
}

type SentProduct = Pick<Static<typeof newProduct>, "product_id"> &
  Partial<Static<typeof newProduct>> & { readonly version?: number };

export function changeOf({ product_id: productId, reorder_level: reorderLevel, ...fields }: SentProduct) {
  const { name, available, price, version, location, supplier } = fields;
  return { productId, name, available, price, version, location, supplier, reorderLevel };
}

export function asNew({ name = "", available = 0, price = 0, version = 0 }: SentProduct) {
  return { name, available, price, version };
}

export function shownProduct(product: Product): object {
  const { productId, name, available, price, lastUpdated, version, setAside, details } = product;
  const { location = "", supplier = "", reorderLevel = 0 } = details ?? {};
  return {
    ...{ product_id: productId, name, available, price, updated_at: timeText(lastUpdated) },
    ...{ version, set_aside: setAside, location, supplier, reorder_level: reorderLevel },
  };
}
