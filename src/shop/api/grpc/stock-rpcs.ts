import { type Static, type TObject, type TSchema, Type } from "typebox";
import { fileDescriptor } from "../../../generated/stock/stock.descriptor.js";
import { StockServiceService, type Product as WireProduct } from "../../../generated/stock/stock.js";
import { instantText } from "../../../lib/time.js";
import { snakeCase } from "../../../sequence/public/names.js";
import type { CallContext, RpcsOf } from "../../../server/api/endpoint/rpc.js";
import type { PluginService } from "../../../server/api/grpc/service-definitions.js";
import { guardedService, listIn } from "../../../server/api/grpc/service-definitions.js";
import { invalidFields, Problem } from "../../../server/api/schema/problem.js";
import { fieldCheck } from "../../../server/api/schema/validator.js";
import type { StockCommand } from "../../domain/inventory/command.js";
import type { Outcome } from "../../domain/inventory/outcome.js";
import type { Product, StockEvent } from "../../domain/inventory/state.js";
import { KEY_RETENTION_MS, offsetProblem, type StockPort } from "../inventory/backend.js";
import { accepted } from "../wire/errors.js";
import { described } from "../wire/field-schemas.js";

// The gRPC service for stock. An "allotment" is a store's share of a product, and `$case` names a command's kind.

const PAGE_LIMIT_DEFAULT = 50;
const EVENTS_PER_RESPONSE = 100;
/** An idle event stream sends an empty response this often, to show that the node is alive. */
const QUIET_MS = 10_000;

// The roles that the RPCs need. All of them admit a key that is restricted to some sequences, since it may read stock.
// The RPCs that change stock call `requireUnrestricted`, unless they also draw a number.
const readers = { access: "reader", allowsRestrictedKeys: true } as const;
const drawers = { access: "drawer", allowsRestrictedKeys: true } as const;
const operators = { access: "operator", allowsRestrictedKeys: true } as const;

/** @throws Problem FORBIDDEN for a key that is restricted to some sequences, since stock belongs to no sequence */
function requireUnrestricted({ principal, isRestricted }: CallContext["caller"]): void {
  if (isRestricted !== true) return;
  const why = `the API key ${principal} is restricted to specific sequences or sites, so it can only change stock while drawing a number from one of them`;
  throw new Problem("FORBIDDEN", why);
}

export const stockProtocol = {
  definition: guardedService(StockServiceService, {
    changeStockBatch: listIn(1, "changes"),
    createProducts: listIn(1, "products"),
    setProducts: listIn(1, "products"),
    deleteProducts: { 1: { list: "product_ids" } },
    setAllotments: listIn(1, "allotments"),
  }),
  fileDescriptor,
};

export function stockService(stock: StockPort): PluginService {
  return { ...stockProtocol, rpcs: (closing) => stockRpcs(stock, closing) };
}

function stockRpcs(stock: StockPort, closing: AbortSignal): RpcsOf<typeof StockServiceService> {
  const items = itemRunner(stock);
  return {
    getProduct: {
      ...readers,
      run: async (request) => {
        const { product_id: productId } = productRequest(request);
        const product = await stock.product(productId);
        if (product === undefined) throw new Problem("NOT_FOUND", `there is no product ${productId}`);
        return productMessage(product);
      },
    },
    listProducts: {
      ...readers,
      run: async (request) => {
        const { offset, limit } = pageRequest(request);
        const { products, total } = await stock.products({ offset, limit: limit === 0 ? PAGE_LIMIT_DEFAULT : limit });
        return { products: products.map(productMessage), total: BigInt(total) };
      },
    },
    changeStock: {
      ...drawers,
      run: async (request, { caller }) => {
        const { change, store_id: storeId, number_sequence: sequence } = changeRequest(request);
        if (sequence === "") requireUnrestricted(caller);
        const value = { changes: [toChange(change)], keyRetentionMs: KEY_RETENTION_MS };
        const author = authorOf(caller, storeId);
        const command = { author, body: { $case: "update", value } } as const;
        const [outcome] = await stock.change(command, sequence === "" ? undefined : sequence, undefined, caller);
        // The request passed validation, so it is the state of the product or the sequence that rules it out.
        if (outcome?.refusal === "invalid_request") throw new Problem("CONFLICT", outcome.detail);
        // `accepted` throws the matching API error for any other rejection.
        const { quantity, version, lastUpdated, documentNumber } = accepted(outcome);
        return {
          available: BigInt(quantity),
          version: BigInt(version),
          lastUpdated: instantText(lastUpdated),
          documentNumber,
        };
      },
    },
    changeStockBatch: {
      ...drawers,
      run: (request, context) => {
        const { changes, store_id: storeId } = batchRequest(request);
        const value = { changes: changes.map(toChange), keyRetentionMs: KEY_RETENTION_MS };
        const ids = changes.map(({ product_id: id }) => id);
        return items(ids, { $case: "update", value }, context, storeId);
      },
    },
    createProducts: {
      ...operators,
      run: (request, context) => {
        const products = creationRequest(request).products.map(({ product_id: productId, ...product }) => ({
          ...product,
          productId,
          version: 0,
        }));
        return items(idsOf(products), { $case: "create", value: { products } }, context);
      },
    },
    setProducts: {
      ...operators,
      run: (request, context) => {
        const products = settingRequest(request).products.map(({ product_id: productId, ...settings }) => ({
          ...settings,
          productId,
        }));
        return items(idsOf(products), { $case: "set", value: { products } }, context);
      },
    },
    deleteProducts: {
      ...operators,
      run: (request, context) => {
        const productIds = deletionRequest(request).product_ids;
        return items(productIds, { $case: "delete", value: { productIds } }, context);
      },
    },
    ...allotmentRpcs(stock),
    watchStock: watchRpc(stock, closing),
  };
}

/** Runs a command with several items, and returns each item's outcome. */
function itemRunner(stock: StockPort) {
  return async (ids: readonly string[], body: StockCommand["body"], { caller }: CallContext, storeId: string = "") => {
    requireUnrestricted(caller);
    const outcomes = await stock.change({ author: authorOf(caller, storeId), body });
    const [first] = outcomes;
    // An unauthenticated caller fails the whole call, instead of each item.
    if (first?.refusal === "unauthenticated") throw new Problem("UNAUTHENTICATED", first.detail);
    return { items: outcomes.map((outcome, index) => itemMessage(ids[index] ?? "", outcome)) };
  };
}

function allotmentRpcs(stock: StockPort): Pick<RpcsOf<typeof StockServiceService>, "setAllotments" | "listAllotments"> {
  return {
    setAllotments: {
      ...operators,
      run: (request, context) => {
        const allotments = allotmentsRequest(request).allotments.map(
          ({ store_id: storeId, product_id: productId, quantity, force }) => ({ storeId, productId, quantity, force }),
        );
        return itemRunner(stock)(idsOf(allotments), { $case: "allot", value: { allotments } }, context);
      },
    },
    listAllotments: {
      ...operators,
      run: async (request, { confirmAccess }) => {
        const shares = await stock.shares(storeRequest(request).store_id);
        confirmAccess?.();
        return { allotments: shares.map((share) => ({ ...share, quantity: BigInt(share.quantity), force: false })) };
      },
    },
  };
}

function watchRpc(stock: StockPort, closing: AbortSignal): RpcsOf<typeof StockServiceService>["watchStock"] {
  return {
    ...readers,
    stream: async function* (request, signal) {
      let { offset } = watchRequest(request);
      const ending = AbortSignal.any([signal, closing]);
      while (!ending.aborted) {
        const page = { offset, limit: EVENTS_PER_RESPONSE, waitMs: QUIET_MS, signal: ending };
        const { events: found, end } = await stock.events(page);
        const problem = offsetProblem(offset, end);
        if (problem !== undefined) throw new Problem("CONFLICT", problem);
        const events = found.map((event, index) => eventMessage(event, offset + index));
        offset += events.length;
        yield { events, nextOffset: BigInt(offset) };
      }
      // The stream has no natural end. If the node ends it, report an error, so that the client reconnects elsewhere.
      if (closing.aborted) throw new Problem("NOT_EXECUTED", "The node is shutting down. Retry on another node.");
    },
  };
}

function authorOf({ principal, requestId, keyId }: CallContext["caller"], storeId: string) {
  return { principal, storeId, requestId, keyId };
}

function idsOf(products: readonly { readonly productId: string }[]): string[] {
  return products.map(({ productId }) => productId);
}

function toChange(change: ReturnType<typeof changeRequest>["change"]) {
  const { product_id: productId, delta, version, idempotency_key: idempotencyKey } = change;
  return { productId, delta, version, idempotencyKey };
}

function itemMessage(productId: string, { refusal, detail, quantity, version }: Outcome) {
  return { productId, refusal, detail, available: BigInt(quantity), version: BigInt(version) };
}

function productMessage(product: Product): WireProduct {
  const { productId, name, available, price, version, lastUpdated, setAside } = product;
  return {
    productId,
    name,
    available: BigInt(available),
    price,
    version: BigInt(version),
    lastUpdated: instantText(lastUpdated),
    setAside: BigInt(setAside),
  };
}

function eventMessage({ kind, product, time, documentNumber }: StockEvent, offset: number) {
  return { offset: BigInt(offset), kind, product: productMessage(product), time: instantText(time), documentNumber };
}

/** The schemas of the stock RPCs' requests, with the field names of the .proto file. */

const ITEMS_MAX = 10_000;
const INTEGER_MAX = Number.MAX_SAFE_INTEGER;

const id = described(Type.String({ minLength: 1, maxLength: 200 }), "1 to 200 characters");
const storeId = described(Type.String({ maxLength: 200 }), "at most 200 characters");
const count = described(Type.Integer({ minimum: 0, maximum: INTEGER_MAX }), "an integer from 0 to 2^53-1");
const delta = described(Type.Integer({ minimum: -INTEGER_MAX, maximum: INTEGER_MAX }), "an integer up to 2^53-1");
const price = described(Type.Number({ minimum: 0 }), "a non-negative number");
const name = described(Type.String({ minLength: 1, maxLength: 1000 }), "1 to 1000 characters");

function nonEmptyList<Item extends TSchema>(item: Item) {
  return described(Type.Array(item, { minItems: 1, maxItems: ITEMS_MAX }), `a list of 1 to ${ITEMS_MAX} items`);
}

const change = Type.Object({ product_id: id, delta, version: count, idempotency_key: id });

const productRequest = reader(Type.Object({ product_id: id }));
const pageRequest = reader(
  Type.Object({
    offset: count,
    limit: described(Type.Integer({ minimum: 0, maximum: 200 }), "an integer from 0 to 200"),
  }),
);
const changeRequest = reader(
  Type.Object({ change, store_id: storeId, number_sequence: described(Type.String({ maxLength: 200 }), "a prefix") }),
);
const batchRequest = reader(Type.Object({ changes: nonEmptyList(change), store_id: storeId }));
const creationRequest = reader(
  Type.Object({ products: nonEmptyList(Type.Object({ product_id: id, name, available: count, price })) }),
);
const settingRequest = reader(
  Type.Object({
    products: nonEmptyList(
      Type.Object({
        product_id: id,
        name: Type.Optional(name),
        available: Type.Optional(count),
        price: Type.Optional(price),
        version: Type.Optional(count),
      }),
    ),
  }),
);
const deletionRequest = reader(Type.Object({ product_ids: nonEmptyList(id) }));
const allotmentsRequest = reader(
  Type.Object({
    allotments: nonEmptyList(Type.Object({ store_id: id, product_id: id, quantity: count, force: Type.Boolean() })),
  }),
);
const storeRequest = reader(Type.Object({ store_id: storeId }));
const watchRequest = reader(Type.Object({ offset: count }));

/** Builds a function that converts and validates a request. That function throws VALIDATION_ERROR. */
function reader<Schema extends TObject>(schema: Schema): (message: object) => Static<Schema> {
  const check = fieldCheck(schema);
  return (message) => {
    const fields = plain(message);
    const errors = check(fields);
    if (errors.length > 0) throw invalidFields(errors);
    return fields as Static<Schema>;
  };
}

/**
 * Prepares a message for validation: field names become snake_case, as in the .proto file, and int64 values become
 * numbers. A value that loses precision here is beyond 2^53, so validation rejects it anyway.
 */
function plain(value: unknown): unknown {
  if (typeof value === "bigint") return Number(value);
  if (Array.isArray(value)) return value.map(plain);
  if (typeof value !== "object" || value === null) return value;
  const given = Object.entries(value).filter(([, member]) => member !== undefined);
  return Object.fromEntries(given.map(([key, member]) => [snakeCase(key), plain(member)]));
}
