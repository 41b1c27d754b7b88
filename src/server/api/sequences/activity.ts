import { Type } from "typebox";
import { instantText } from "../../../lib/time.js";
import { defineEndpoint } from "../endpoint/endpoint.js";
import { visibleDefinitions } from "../endpoint/restricted-keys.js";
import { activityExample } from "../schema/examples.js";
import { PAGE_LIMIT_DEFAULT, pageLimitField, patternField, prefixField, prefixStartField } from "../schema/fields.js";
import { optional } from "../schema/purpose.js";
import { nextPage } from "../schema/responses.js";
import { TALLIED_HOURS } from "./activity-counter.js";
import { DrawActivity } from "./activity-reader.js";

const activitySchema = Type.Object({
  prefix: Type.String(),
  drawn_today: Type.Integer({ description: "Numbers drawn since midnight in the sequence's time zone" }),
  drawn_by_hour: Type.Array(Type.Integer(), {
    description: `Numbers drawn in each of the last ${TALLIED_HOURS} clock hours; the current hour comes last`,
  }),
});

/** Pages in the same way as LIST_SEQUENCES. */
export const LIST_ACTIVITY = defineEndpoint({
  name: "listActivity",
  route: "GET /sequences/activity",
  access: "reader",
  allowsRestrictedKeys: true,
  tag: "sequences",
  summary: "Get how many numbers were drawn from each sequence today, and in each hour",
  description:
    "The counts are built incrementally and only include draws after `since`. After a few requests, they cover " +
    "a full day. Reservations and imports aren't counted.",
  request: {
    after: optional(prefixField, "The `next` value from the previous page"),
    prefix: optional(patternField, "Limit the results to this sequence or pattern"),
    starts_with: optional(prefixStartField, "Only include sequences whose prefix starts with this text"),
    limit: Type.Optional(pageLimitField),
  },
  response: Type.Object({
    since: Type.String({ description: "The counts are complete from this time on (RFC 3339, UTC)" }),
    sequences: Type.Array(activitySchema),
    next: nextPage,
  }),
  example: { response: activityExample },
  handler: async (
    { prefix: pattern, after = "", limit = PAGE_LIMIT_DEFAULT, starts_with: start = "" },
    { backend, caller, shared },
  ) => {
    const { definitions, next } = await visibleDefinitions(caller, backend, { after, limit, start, pattern }, "local");
    const { tally, since } = await shared(DrawActivity).read(Date.now() + backend.cluster().timeAheadMs);
    return {
      since: instantText(since),
      sequences: definitions.map(({ prefix, zoneTransitions }) => ({
        prefix,
        drawn_today: tally.today(prefix, zoneTransitions),
        drawn_by_hour: tally.byHour(prefix),
      })),
      next: next ?? null,
    };
  },
});
