import type { FastifyReply } from "fastify";
import type { RestApp } from "../../../api/rest/types.js";
import type { Outcome } from "../../domain/inventory/outcome.js";
import { stockAuthorOf } from "../wire/route-options.js";
import { type StockPort, undecided } from "./backend.js";
import { NOT_UPDATED, refuseLostChanges, storeOfList } from "./read-only-fields.js";
import { batchItemResponse, noteRefusal, sendJson, sendResults, updateResponse } from "./replies.js";
import { type ChangeBody, type UpdateBody, updateBody } from "./requests.js";
import { RESPONSES } from "./responses.js";

/** Registers the route that changes quantities, singly or as a list of independent updates. */
export function updateRoutes(app: RestApp, stock: StockPort, keyRetentionMs: number): void {
  app.post(
    "/v1/inventory/updates",
    {
      schema: {
        summary: "Change quantities",
        description:
          "Each update names the version that its sender saw. A key stands for one update: a repeat is answered as the first call was, refusal or not. " +
          "It is a batch when `updates` is not empty.",
        body: updateBody,
        response: RESPONSES.update,
      },
    },
    async (request, reply) => {
      const { body, keyId } = request;
      const { updates = [], numberSequence = "" } = body;
      const batch = updates.length > 0;
      const items = batch ? updates : [body];
      // The metrics read the store id from the body.
      if (batch) body.storeId = storeOfList(body);
      await refuseLostChanges(items, NOT_UPDATED, (productId) => stock.product(productId));
      const changes = items.map(changeOf);
      const value = { changes, keyRetentionMs };
      const command = { author: stockAuthorOf(request, body.storeId), body: { $case: "update", value } } as const;
      const outcomes = await stock
        .change(command, batch || numberSequence === "" ? undefined : numberSequence, undefined, keyId)
        .catch((error: unknown) => changes.map(() => undecided(error)));
      noteRefusal(request, outcomes);
      return batch ? sendBatch(reply, updates, outcomes) : sendSingle(reply, body, outcomes[0]);
    },
  );
}

export function changeOf({ productId = "", delta = 0, version = 0, idempotencyKey = "" }: ChangeBody) {
  return { productId, delta, version, idempotencyKey };
}

function sendSingle(reply: FastifyReply, { productId = "", version = 0 }: UpdateBody, outcome: Outcome | undefined) {
  if (outcome === undefined) throw new Error("an update has an outcome");
  // In the old system, errorType says what is wrong, not the status.
  const refusedStatus = version < 0 ? 400 : 409;
  return sendJson(reply, outcome.refusal === "" ? 200 : refusedStatus, updateResponse(productId, outcome));
}

function sendBatch(reply: FastifyReply, updates: readonly ChangeBody[], outcomes: readonly Outcome[]) {
  const succeeded = outcomes.filter(({ refusal }) => refusal === "").length;
  const summary = { total: outcomes.length, succeeded, failed: outcomes.length - succeeded };
  const shown = (outcome: Outcome, place: number) => batchItemResponse(updates[place]?.productId ?? "", outcome);
  return sendResults(reply, { results: outcomes, shown, behind: { summary } });
}
