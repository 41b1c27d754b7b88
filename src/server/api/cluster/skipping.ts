import { Type } from "typebox";
import { listPendingSkips, type PendingSkips } from "../../../sequence/public/queries.js";
import { defineEndpoint } from "../endpoint/endpoint.js";
import { reasonField } from "../schema/fields.js";
import { authorProperties } from "../schema/requests.js";
import { seriesPeriod, seriesScope } from "../schema/responses.js";

/**
 * Lists the counters whose skip is still pending. After a restore, each counter skips the safety distance at its next
 * draw. One that hasn't drawn by the time the skipping ends never skips, and could repeat the numbers of lost draws.
 */
const pendingProperties = {
  counters: Type.Array(
    Type.Object({
      prefix: Type.String(),
      period: seriesPeriod,
      scope_key: seriesScope,
    }),
    {
      description:
        "The existing counters that haven't skipped yet, and have had no import since the restore. " +
        "Without the skipping, they can repeat lost numbers",
    },
  ),
  more: Type.Boolean({
    description: "There may be others: the search ends after 1000 of them, or 200 000 sequences and counters",
  }),
};

function pendingJson({ counters, isMore }: PendingSkips) {
  return {
    counters: counters.map(({ prefix, period, scopeKey }) => ({ prefix, period, scope_key: scopeKey })),
    more: isMore,
  };
}

export const GET_SKIPPING = defineEndpoint({
  name: "getSkipping",
  route: "GET /cluster/skipping",
  access: "administrator",
  tag: "administration",
  summary: "List the counters that could repeat numbers if the skipping after a restore ended now",
  request: {},
  response: Type.Object({
    skipping: Type.Boolean({ description: "Whether a restore's safety distance is in effect" }),
    ...pendingProperties,
  }),
  example: { response: { skipping: true, counters: [{ prefix: "INV", period: "2026", scope_key: "" }], more: false } },
  handler: async (_request, { backend, readOptions }) => {
    const { answer } = await backend.query(listPendingSkips, {}, "linearizable", readOptions);
    return { skipping: answer.isSkipping, ...pendingJson(answer) };
  },
});

const ENDED = "new sequences, sites and periods no longer skip the safety distance";

export const END_SKIPPING = defineEndpoint({
  name: "endSkipping",
  rpc: "endSkipping",
  route: "POST /cluster/end-skipping",
  access: "administrator",
  tag: "administration",
  summary: "Turn off a restore's safety distance, once the lost numbers are imported",
  request: { reason: reasonField, ...authorProperties },
  response: Type.Object({
    message: Type.String(),
    was_skipping: Type.Boolean({ description: "False if no safety distance was in effect" }),
    ...pendingProperties,
  }),
  example: {
    request: { reason: "all lists are imported" },
    response: { message: ENDED, was_skipping: true, counters: [], more: false },
  },
  handler: async ({ reason }, { backend, propose, readOptions }) => {
    const { answer } = await backend.query(listPendingSkips, {}, "linearizable", readOptions);
    const { wasSkipping } = await propose({ kind: "endSkipping", reason }, "skippingEnded");
    const message = wasSkipping ? ENDED : "no numbers were being skipped";
    return { message, was_skipping: wasSkipping, ...pendingJson(answer) };
  },
});
