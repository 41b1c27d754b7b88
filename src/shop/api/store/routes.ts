import type { FastifyReply, FastifyRequest } from "fastify";
import { Type } from "typebox";
import { instantText } from "../../../api/endpoint/number-formatter.js";
import type { RestApp } from "../../../api/rest/types.js";
import { Problem } from "../../../api/schema/problem.js";
import { OperatingFailure } from "../../../lib/errors.js";
import type { Outcome } from "../../domain/inventory/outcome.js";
import { pageOf } from "../inventory/product-routes.js";
import { NOT_UPDATED, refuseList, refuseLostChanges, storeOfList } from "../inventory/read-only-fields.js";
import { productResponse, sendJson, sendResults } from "../inventory/replies.js";
import { type ChangeBody, pageQuery, updateBody } from "../inventory/requests.js";
import { RESPONSES } from "../inventory/responses.js";
import { changeOf } from "../inventory/update-routes.js";
import type { StorePort, StoreStatus } from "./backend.js";

/** Statuses by errorType; all others are 500. */
const STATUSES: ReadonlyMap<string, number> = new Map([
  ["version_conflict", 409],
  ["invalid_idempotency_key", 409],
  ["product_not_found", 404],
  ["insufficient_inventory", 400],
  ["invalid_request", 400],
  ["missing_product_id", 400],
]);

const standing = Type.Object({
  storeId: Type.String(),
  inProgress: Type.Boolean(),
  lastSyncTime: Type.String({ format: "date-time" }),
  lastSyncSuccess: Type.Boolean(),
  productCount: Type.Integer(),
  syncDuration: Type.Integer(),
  ageSeconds: Type.Integer(),
  unsettledSales: Type.Integer(),
  errorMessage: Type.Optional(Type.String()),
});

/** Registers a store's routes under the scope's prefix. */
export function storeRoutes(app: RestApp, store: StorePort): void {
  readingRoutes(app, store);
  updatingRoutes(app, store);
  standingRoutes(app, store);
}

/** Sets the headers that say how stale the response may be. */
function setAgeHeaders(reply: FastifyReply, store: StorePort): void {
  reply.header("age", store.standing().ageSeconds);
}

function readingRoutes(app: RestApp, store: StorePort): void {
  app.get(
    "/inventory",
    {
      schema: {
        summary: "Products as this store has them, by id",
        description: "The header Age says how many seconds ago the store heard from the cluster.",
        querystring: pageQuery,
        response: RESPONSES.page,
      },
    },
    async ({ query }, reply) => {
      setAgeHeaders(reply, store);
      return sendJson(reply, 200, await pageOf(query, (page) => store.products(page)));
    },
  );
  app.get<{ Params: { productId: string } }>(
    "/inventory/:productId",
    { schema: { summary: "One product as this store has it", response: RESPONSES.product } },
    async ({ params: { productId } }, reply) => {
      const product = store.product(productId);
      if (product === undefined) {
        const older = { code: "product_not_found", details: { productId } };
        throw new Problem("NOT_FOUND", `product not found: ${productId}`, { older });
      }
      setAgeHeaders(reply, store);
      return sendJson(reply, 200, productResponse(product));
    },
  );
}

function updatingRoutes(app: RestApp, store: StorePort): void {
  const update = (
    changes: readonly ChangeBody[],
    by: Pick<FastifyRequest, "principal" | "id" | "keyId">,
    numberFrom?: string,
  ) => store.update(changes.map(changeOf), { principal: by.principal, requestId: by.id, keyId: by.keyId, numberFrom });
  app.post(
    "/inventory/updates",
    { schema: { summary: "Sell, or change a quantity", body: updateBody, response: RESPONSES.update } },
    async (request, reply) => {
      const { body } = request;
      refuseList(body, "batch-updates");
      await refuseLostChanges([body], NOT_UPDATED, (productId) => store.product(productId));
      const [outcome] = await update([body], request, body.numberSequence || undefined);
      if (outcome === undefined) throw new Error("an update has an outcome");
      if (outcome.refusal === "") return sendJson(reply, 200, shownSale(body, outcome));
      return sendJson(reply, STATUSES.get(outcome.refusal) ?? 500, shownRefusal(body, outcome));
    },
  );
  app.post(
    "/inventory/batch-updates",
    { schema: { summary: "Several changes, each on its own", body: updateBody } },
    async (request, reply) => {
      const { updates = [] } = request.body;
      const storeId = storeOfList(request.body);
      await refuseLostChanges(updates, NOT_UPDATED, (productId) => store.product(productId));
      const outcomes = await update(updates, request).catch((error: unknown) => {
        if (!(error instanceof OperatingFailure)) throw error;
        const details = { storeId, updateCount: updates.length, error: error.message };
        const older = { status: 500, code: "batch_update_failed", details };
        throw new Problem(error.code, "nothing was changed", { older });
      });
      const successCount = outcomes.filter(({ refusal }) => refusal === "").length;
      return sendResults(reply, {
        before: { storeId },
        results: outcomes,
        shown: (outcome, place) => {
          const change = updates[place] ?? {};
          return outcome.refusal === ""
            ? shownSale(change, outcome)
            : { ...shownRefusal(change, outcome), applied: false };
        },
        behind: { totalCount: outcomes.length, successCount, failureCount: outcomes.length - successCount },
      });
    },
  );
}

function shownSale({ productId = "", delta = 0, idempotencyKey = "" }: ChangeBody, outcome: Outcome): object {
  const { quantity: newQuantity, version: newVersion, documentNumber } = outcome;
  return {
    ...{ productId, newQuantity, newVersion, delta, idempotencyKey, applied: true },
    ...(documentNumber === "" ? {} : { documentNumber }),
  };
}

function shownRefusal({ productId = "" }: ChangeBody, outcome: Outcome): object {
  const { refusal: errorType, detail: errorMessage, quantity: newQuantity, version, lastUpdated } = outcome;
  return {
    ...{ productId, errorType, errorMessage },
    ...(version === 0 ? {} : { newVersion: version }),
    newQuantity,
    ...(lastUpdated === 0 ? {} : { lastUpdated: instantText(lastUpdated) }),
  };
}

function standingRoutes(app: RestApp, store: StorePort): void {
  app.get(
    "/sync/status",
    { schema: { summary: "How old the store's copy is", response: { 200: standing } } },
    async (_request, reply) => sendJson(reply, 200, shownStanding(store.standing())),
  );
  app.post(
    "/sync/force",
    { schema: { summary: "Ask the cluster what is new, and wait for it" } },
    async (_request, reply) => {
      if (await store.refresh()) {
        return sendJson(reply, 200, { message: "the store is up to date", status: shownStanding(store.standing()) });
      }
      throw new Problem("NOT_EXECUTED", CUT_OFF, { older: { status: 500, code: "sync_failed" } });
    },
  );
  app.get("/cache/stats", { schema: { summary: "What the store keeps" } }, async (_request, reply) => {
    const { products: productCount, asOf, startedAt } = store.standing();
    const { heapUsed, external } = process.memoryUsage();
    return sendJson(reply, 200, {
      productCount,
      lastSyncTime: instantText(asOf),
      storageSize: await store.storedBytes(),
      memoryUsage: heapUsed + external,
      initializedAt: instantText(startedAt),
      lastUpdateTime: instantText(asOf),
    });
  });
}

const CUT_OFF = "the cluster cannot be reached";

function shownStanding(known: StoreStatus): object {
  const { storeId, isConnected, asOf, ageSeconds, products, unsettledSales } = known;
  return {
    storeId,
    inProgress: false,
    lastSyncTime: instantText(asOf),
    lastSyncSuccess: isConnected,
    productCount: products,
    syncDuration: 0,
    ageSeconds,
    unsettledSales,
    ...(isConnected ? {} : { errorMessage: CUT_OFF }),
  };
}
