import type { FastifyReply, FastifyRequest } from "fastify";
import { type DialectEndpoint, defineEndpoint } from "../../../api/endpoint/endpoint.js";
import { instantText } from "../../../api/endpoint/number-formatter.js";
import { Problem } from "../../../api/schema/problem.js";
import type { StockCommand } from "../../domain/inventory/command.js";
import type { Outcome } from "../../domain/inventory/outcome.js";
import { stockAuthorOf } from "../wire/field-schemas.js";
import type { StockPort } from "./backend.js";
import type { CallLimit } from "./rate-limit.js";
import {
  type AllotmentBody,
  allotmentsBody,
  creationBody,
  deleteBody,
  type ProductBody,
  refuseLostChanges,
  settingsBody,
  shareQuery,
} from "./requests.js";
import { administrationResponse, noteRefusal, RESPONSES, sendResults } from "./responses.js";

type FaultDetail = Readonly<Record<"field" | "issue", string>>;

const administration = { access: "operator", tag: "administration" } as const;

/** Creates, changes and deletes products. */
export function administrationEndpoints(stock: StockPort): readonly DialectEndpoint[] {
  return [
    defineEndpoint({
      ...administration,
      route: "POST /v1/admin/products/create",
      summary: "Create products",
      body: creationBody,
      responses: RESPONSES.administration,
      handler: async (request, reply) => {
        const products = listOf(request.body.products, "products").map((product) => ({
          productId: product.productId ?? "",
          name: product.name ?? "",
          available: product.available ?? 0,
          price: product.price ?? 0,
          version: product.initialVersion ?? product.version ?? 0,
        }));
        refuseFaults([...products.flatMap(productFaults), ...products.flatMap(nameFaults)]);
        const command: StockCommand["body"] = { $case: "create", value: { products } };
        return run(stock, command, {
          request,
          reply,
          ids: products.map(({ productId }) => productId),
          done: "Creations",
        });
      },
    }),
    defineEndpoint({
      ...administration,
      route: "PUT /v1/admin/products/set",
      summary: "Set fields of products",
      body: settingsBody,
      responses: RESPONSES.administration,
      handler: async (request, reply) => {
        const given = listOf(request.body.products, "products");
        refuseFaults([...given.flatMap(productFaults), ...given.flatMap(emptyFaults)]);
        await refuseLostChanges(given, ["setAside"], (productId) => stock.product(productId));
        const products = given.map(({ productId = "", name, available, price, version }) => ({
          productId,
          name,
          available,
          price,
          version,
        }));
        const command: StockCommand["body"] = { $case: "set", value: { products } };
        return run(stock, command, {
          request,
          reply,
          ids: products.map(({ productId }) => productId),
          done: "Updates",
        });
      },
    }),
    defineEndpoint({
      ...administration,
      route: "DELETE /v1/admin/products/delete",
      summary: "Delete products",
      body: deleteBody,
      responses: RESPONSES.administration,
      handler: async (request, reply) => {
        const productIds = listOf(request.body.productIds, "productIds");
        refuseFaults(
          productIds.flatMap((productId, place) =>
            productId === "" ? fault("productIds", place, "", "is empty") : [],
          ),
        );
        const command: StockCommand["body"] = { $case: "delete", value: { productIds: [...productIds] } };
        return run(stock, command, { request, reply, ids: productIds, done: "Deletions" });
      },
    }),
  ];
}

/** Lists and sets stores' shares. */
export function allotmentEndpoints(stock: StockPort): readonly DialectEndpoint[] {
  return [
    defineEndpoint({
      ...administration,
      route: "GET /v1/admin/allotments",
      summary: "What is set aside for stores",
      query: shareQuery,
      handler: async ({ query }) => ({ allotments: await stock.shares(query.storeId ?? "") }),
    }),
    defineEndpoint({
      ...administration,
      route: "PUT /v1/admin/allotments/set",
      summary: "Set stock aside for stores",
      description: "A store sells its share also while it is cut off from the others. To ask again does no harm.",
      body: allotmentsBody,
      responses: RESPONSES.administration,
      handler: async (request, reply) => {
        const given = listOf(request.body.allotments, "allotments");
        refuseFaults(given.flatMap(allotmentFaults));
        const allotments = given.map(({ storeId = "", productId = "", quantity = 0, force = false }) => ({
          storeId,
          productId,
          quantity,
          force,
        }));
        const ids = allotments.map(({ productId }) => productId);
        return run(stock, { $case: "allot", value: { allotments } }, { request, reply, ids, done: "Updates" });
      },
    }),
  ];
}

function allotmentFaults({ storeId = "", productId = "", quantity }: AllotmentBody, place: number): FaultDetail[] {
  return [
    ...(storeId === "" ? fault("allotments", place, "storeId", "is missing") : []),
    ...(productId === "" ? fault("allotments", place, "productId", "is missing") : []),
    ...(quantity === undefined || quantity < 0 ? fault("allotments", place, "quantity", "must be 0 or more") : []),
  ];
}

async function run(
  stock: StockPort,
  body: StockCommand["body"],
  answer: {
    readonly request: FastifyRequest;
    readonly reply: FastifyReply;
    readonly ids: readonly string[];
    /** The summary's field names for the items that succeeded and failed. */
    readonly done: string;
  },
): Promise<FastifyReply> {
  const { request, reply, ids, done } = answer;
  const outcomes = await stock.change({ author: stockAuthorOf(request), body });
  noteRefusal(request, outcomes);
  const succeeded = outcomes.filter(({ refusal }) => refusal === "").length;
  const summary = {
    totalRequests: outcomes.length,
    [`successful${done}`]: succeeded,
    [`failed${done}`]: outcomes.length - succeeded,
  };
  const shown = (outcome: Outcome, place: number) => administrationResponse(ids[place] ?? "", outcome);
  return sendResults(reply, { results: outcomes, shown, behind: { summary } });
}

/** @throws Problem */
function listOf<Item>(list: readonly Item[] | undefined, name: string): readonly Item[] {
  if (list !== undefined && list.length > 0) return list;
  throw new Problem("VALIDATION_ERROR", `${name} must be a list with something in it`);
}

/** @throws Problem */
function refuseFaults(details: readonly FaultDetail[]): void {
  if (details.length === 0) return;
  throw new Problem("VALIDATION_ERROR", "nothing was changed", { older: { code: "validation_error", details } });
}

function fault(list: string, place: number, field: string, issue: string): FaultDetail[] {
  return [{ field: `${list}[${place}]${field && `.${field}`}`, issue }];
}

function productFaults({ productId = "", available = 0, price = 0 }: ProductBody, place: number): FaultDetail[] {
  return [
    ...(productId === "" ? fault("products", place, "productId", "is missing") : []),
    ...(available < 0 ? fault("products", place, "available", "must be 0 or more") : []),
    ...(price < 0 ? fault("products", place, "price", "must be 0 or more") : []),
  ];
}

function nameFaults({ name }: ProductBody, place: number): FaultDetail[] {
  return name === "" ? fault("products", place, "name", "is missing") : [];
}

function emptyFaults({ name, available, price }: ProductBody, place: number): FaultDetail[] {
  const isEmpty = name === undefined && available === undefined && price === undefined;
  return isEmpty ? fault("products", place, "", "has none of name, available and price") : [];
}

/** Shows and resets the rate limit. */
export function limitEndpoints(limit: CallLimit | undefined): readonly DialectEndpoint[] {
  return [
    defineEndpoint({
      ...administration,
      route: "GET /v1/admin/rate-limit/status",
      summary: "How calls are limited",
      responses: RESPONSES.limits,
      handler: async () => present(limit).status(),
    }),
    defineEndpoint({
      ...administration,
      route: "POST /v1/admin/rate-limit/reset",
      summary: "Count all calls anew",
      responses: RESPONSES.limits,
      handler: async () => {
        present(limit).reset();
        return { message: "all counts begin anew", timestamp: instantText(Date.now()) };
      },
    }),
  ];
}

/** @throws Problem */
function present(limit: CallLimit | undefined): CallLimit {
  if (limit !== undefined) return limit;
  const older = { status: 503, code: "rate_limiter_unavailable" };
  throw new Problem("CONFLICT", "calls are not limited: RATE_LIMIT_ENABLED is false", { older });
}
