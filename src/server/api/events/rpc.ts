import { Type } from "typebox";
import type { WatchRequest, WatchResponse } from "../../../generated/sequentialid/sequential_id.js";
import type { EventSearch } from "../../../sequence/public/queries.js";
import { auditFilter } from "../audit/filter.js";
import { messageFilterProperties, toEventMessage } from "../audit/record-messages.js";
import { requestReader } from "../endpoint/messages.js";
import type { StreamingRpcNamed } from "../endpoint/rpc.js";
import { eventsAfterField, flagField, PAGE_LIMIT_DEFAULT, patternField } from "../schema/fields.js";
import { Problem } from "../schema/problem.js";
import type { EventFeed } from "./feed.js";

/** An empty response at this interval tells the caller that the node is alive. */
const QUIET_MS = 10_000;

const readRequest = requestReader({
  after: Type.Optional(eventsAfterField),
  prefix: Type.Optional(patternField),
  expand: flagField,
  with_draw: flagField,
  ...messageFilterProperties,
});

export function watchRpc(feed: EventFeed): StreamingRpcNamed<"watch"> {
  return {
    access: "reader",
    stream: async function* (request, signal, callerKey): AsyncGenerator<WatchResponse, void, undefined> {
      const following = { quietMs: QUIET_MS, sendsProgress: true, signal, callerKey };
      yield* feed.follow(eventsQuery(request), following, ({ records, next }) => ({
        events: records.map(toEventMessage),
        next,
      }));
      // A watch never ends with OK: the client must know that it has to reconnect.
      throw new Problem("NOT_EXECUTED", "The node is shutting down. Retry on another node.");
    },
  };
}

/** @throws Problem VALIDATION_ERROR */
function eventsQuery(request: WatchRequest): EventSearch {
  const { after = "", prefix, expand, with_draw: withDraw, ...filter } = readRequest(request);
  const query = {
    after,
    limit: PAGE_LIMIT_DEFAULT,
    filter: auditFilter(filter),
    expand,
    withDraw,
  } as const;
  return prefix === undefined ? query : { ...query, prefix };
}
