import type { WatchRequest, WatchResponse } from "../../generated/sequentialid/sequential_id.js";
import type { EventsQuery } from "../../sequence/query.js";
import { eventOf, filterOf } from "../audit/record-messages.js";
import type { StreamingRpcNamed } from "../endpoint/rpc.js";
import { PAGE_LIMIT_DEFAULT } from "../schema/fields.js";
import { eventsAfterRule, optionalPrefixRule } from "../schema/grpc-validators.js";
import { Problem } from "../schema/problem.js";
import type { EventFeed } from "./feed.js";

/** An empty response tells the caller that the node lives. */
const QUIET_MS = 10_000;

export function watchRpc(feed: EventFeed): StreamingRpcNamed<"watch"> {
  return {
    access: "reader",
    stream: async function* (request, signal): AsyncGenerator<WatchResponse, void, undefined> {
      const following = { quietMs: QUIET_MS, signal };
      yield* feed.follow(eventsQuery(request), following, ({ records, next }) => ({
        events: records.map(eventOf),
        next,
      }));
      // Only the caller ends such a call in good order.
      throw new Problem("NOT_EXECUTED", "The node is shutting down: use another one.");
    },
  };
}

/** @throws Problem VALIDATION_ERROR */
function eventsQuery(request: WatchRequest): EventsQuery {
  const { after, prefix, expand } = request;
  eventsAfterRule(after, "after");
  optionalPrefixRule(prefix, "prefix");
  const query = { kind: "events", after, limit: PAGE_LIMIT_DEFAULT, filter: filterOf(request), expand } as const;
  return prefix === "" ? query : { ...query, prefix };
}
