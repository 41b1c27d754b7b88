import { type TOptional, type TSchema, type TString, type TUnsafe, Type } from "typebox";
import { instantText } from "../../../api/endpoint/number-formatter.js";
import type { RestApp } from "../../../api/rest/types.js";
import { Problem } from "../../../api/schema/problem.js";
import { withUnknownFields } from "../../../api/schema/unknown-fields.js";
import {
  byName,
  changeOf,
  EXPECTED,
  type ProductField,
  type ProductFields,
  valueIn,
} from "../../domain/inventory/product-fields.js";
import type { Product } from "../../domain/inventory/state.js";
import type { StockPort } from "../inventory/backend.js";
import { RESPONSES } from "../orders/responses.js";
import { sendData } from "../wire/envelope.js";
import { accepted } from "../wire/errors.js";
import { described, noQuery } from "../wire/field-schemas.js";
import { pageQuery, sendPage, windowOf } from "../wire/paging.js";
import { routesOf, stockAuthorOf } from "../wire/route-options.js";

function schemaOf({ kind, lengthMax = 200, purpose, isDetail }: ProductField): TSchema {
  const expected =
    kind === "text" ? `a text of ${isDetail ? "at most" : "1 to"} ${lengthMax} characters` : EXPECTED[kind];
  const schemas = {
    text: Type.String({ ...(isDetail ? {} : { minLength: 1 }), maxLength: lengthMax }),
    count: Type.Integer({ minimum: 0, maximum: Number.MAX_SAFE_INTEGER }),
    amount: Type.Number({ minimum: 0 }),
  };
  const schema = described(schemas[kind], `${expected}: ${purpose}`);
  return isDetail ? Type.Optional(schema) : schema;
}

type FieldSchemas = { readonly [Name in keyof ProductFields]: TOptional<TUnsafe<ProductFields[Name]>> };
export const productFields = byName(schemaOf) as Omit<FieldSchemas, "product_id"> & { readonly product_id: TString };

const productParams = Type.Object({ product_id: productFields.product_id });
const newProduct = withUnknownFields(
  Type.Object(productFields, { examples: [{ product_id: "SKU-001", name: "Lamp", available: 10, price: 39.9 }] }),
  { sentBack: ["version", "set_aside", "updated_at"], readIf: ["updated_at"] },
);

const listQuery = {
  ...pageQuery,
  cursor: Type.Optional(
    described(Type.String({ pattern: "^after-[\\w-]{1,1200}$" }), "next_cursor of an answer's meta, in place of page"),
  ),
};

/** Registers the routes that list, read and create products. */
export function productRoutes(app: RestApp, stock: StockPort): void {
  const route = routesOf("orders");
  app.get(
    "/products",
    route("listProducts", "List products, by id", { querystring: Type.Object(listQuery) }, RESPONSES.products),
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
      return sendPage(reply, page, { items: products.slice(0, limit), total, next }, productResponse);
    },
  );
  app.get(
    "/products/:product_id",
    route("getProduct", "One product", { params: productParams, ...noQuery }, RESPONSES.product),
    async ({ params: { product_id: id } }, reply) => {
      const product = await stock.product(id);
      if (product === undefined) throw new Problem("NOT_FOUND", `there is no product ${id}`);
      return sendData(reply, 200, productResponse(product));
    },
  );
  const summary = "Create a product that orders take from stock";
  const creating = route("createProduct", summary, { body: newProduct }, RESPONSES.productCreated, "operator");
  app.post("/products", creating, async (request, reply) => {
    const { body } = request;
    const products = [asNew(body)];
    const [outcome] = await stock.change({
      author: stockAuthorOf(request),
      body: { $case: "create", value: { products } },
    });
    accepted(outcome);
    const { product_id: id, name, available, price } = body;
    return sendData(reply, 201, { product_id: id, name, available, price });
  });
}

export function asNew(sent: Parameters<typeof changeOf>[0]) {
  const { name = "", available = 0, price = 0, version = 0, ...others } = changeOf(sent);
  return { ...others, name, available, price, version };
}

export function productResponse({ details, lastUpdated, setAside, ...product }: Product): object {
  const fields = byName((field) => valueIn(field.isDetail ? (details ?? {}) : product, field));
  return { ...fields, updated_at: instantText(lastUpdated), version: product.version, set_aside: setAside };
}
