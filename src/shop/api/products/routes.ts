import { type Static, Type } from "typebox";
import type { RestApp } from "../../../api/rest/types.js";
import { reasonField } from "../../../api/schema/fields.js";
import { Problem } from "../../../api/schema/problem.js";
import { lostChanges, withUnknownFields } from "../../../api/schema/unknown-fields.js";
import type { StockCommand } from "../../domain/inventory/command.js";
import { changeOf } from "../../domain/inventory/product-fields.js";
import { INITIAL_VERSION_MAX } from "../../domain/inventory/products.js";
import type { StockPort } from "../inventory/backend.js";
import { RESPONSES } from "../orders/responses.js";
import { sendData } from "../wire/envelope.js";
import { described } from "../wire/field-schemas.js";
import { stockAuthorOf } from "../wire/route-options.js";
import { changeRoutes } from "./change-routes.js";
import { asNew, productFields, productResponse, productRoutes } from "./product-routes.js";

/** Registers all of Folio's own stock routes. */
export function stockRoutes(app: RestApp, stock: StockPort): void {
  productRoutes(app, stock);
  productListRoute(app, stock);
  changeRoutes(app, stock);
}

const ITEMS_MAX = 100;
const LIST_BYTES_MAX = 1024 * 1024;

const { product_id: ownId, ...fields } = productFields;
const listedProduct = withUnknownFields(
  Type.Object({
    product_id: ownId,
    ...Type.Partial(Type.Object(fields)).properties,
    version: Type.Optional(
      described(
        Type.Integer({ minimum: 1, maximum: INITIAL_VERSION_MAX }),
        "a whole number from 1 on: a product that is there is changed only if it still has this version",
      ),
    ),
    set_aside: Type.Optional(
      described(
        Type.Integer({ minimum: 0, maximum: Number.MAX_SAFE_INTEGER }),
        "a whole number from 0 on: of a new product these are available to all",
      ),
    ),
  }),
  { sentBack: ["updated_at"] },
);
const productList = Type.Object(
  {
    products: described(Type.Array(listedProduct, { minItems: 1, maxItems: ITEMS_MAX }), `1 to ${ITEMS_MAX} products`),
    update: Type.Optional(
      described(
        Type.Boolean(),
        "true: products that are there get the fields that are sent; otherwise they stay as they are",
      ),
    ),
    reason: Type.Optional(reasonField),
  },
  { examples: [{ products: [{ product_id: "SKU-001", price: 44.9, reorder_level: 5 }], update: true }] },
);
type ListedProduct = Static<typeof listedProduct>;

/** Registers the route that creates or updates a list of products. */
function productListRoute(app: RestApp, stock: StockPort): void {
  app.put(
    "/products",
    {
      config: { access: "operator", allowsRestrictedKeys: true },
      bodyLimit: LIST_BYTES_MAX,
      schema: {
        operationId: "putProducts",
        tags: ["orders"],
        summary: "Create products, or change those that are there",
        body: productList,
        description: "Each product is on its own: the answer says what became of it.",
        response: RESPONSES.productsPut,
      },
    },
    async (request, reply) => sendData(reply, 200, await putProducts(stock, request.body, stockAuthorOf(request))),
  );
}

async function putProducts(
  stock: StockPort,
  { products, update = false, reason }: Static<typeof productList>,
  author: ReturnType<typeof stockAuthorOf>,
): Promise<readonly object[]> {
  const cause = { author, ...(reason === undefined ? {} : { reason }) };
  const known = await Promise.all(products.map(({ product_id: id }) => stock.product(id)));
  // A product that equals the stored one is no conflict, whatever its version.
  const differing = products.filter((product, place) => {
    const stored = known[place];
    return stored !== undefined && lostChanges(product, { ...productResponse(stored) }, Object.keys(fields)).length > 0;
  });
  const absent = products.filter((_, place) => known[place] === undefined);
  const results = new Map<ListedProduct, object>(products.map((product) => [product, { result: "kept" }]));
  const run = async (items: readonly ListedProduct[], result: string, body: StockCommand["body"]) => {
    if (items.length === 0) return;
    const outcomes = await stock.change({ ...cause, body });
    if (outcomes[0]?.refusal === "unauthenticated") throw new Problem("UNAUTHENTICATED", outcomes[0].detail);
    for (const [place, item] of items.entries()) {
      const { refusal = "", detail = "" } = outcomes[place] ?? {};
      results.set(item, refusal === "" ? { result } : { result: "refused", message: detail });
    }
  };
  const created = absent.map((one) => asNew({ ...one, available: (one.available ?? 0) + (one.set_aside ?? 0) }));
  await run(absent, "created", { $case: "create", value: { products: created } });
  if (update) await run(differing, "changed", { $case: "set", value: { products: differing.map(changeOf) } });
  return products.map((product) => ({ product_id: product.product_id, ...results.get(product) }));
}
