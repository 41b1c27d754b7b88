import { Type } from "typebox";
import { listRecords } from "../../../sequence/public/queries.js";
import { defineRpc } from "../endpoint/endpoint.js";
import { queryExisting } from "../endpoint/results.js";
import {
  flagField,
  instantField,
  messageIdField,
  PAGE_LIMIT_DEFAULT,
  pageLimitField,
  patternField,
} from "../schema/fields.js";
import { auditFilter } from "./filter.js";
import { messageFilterProperties, parseTimeRange, toEventMessage } from "./record-messages.js";

export const LIST_RECORDS_RPC = defineRpc({
  rpc: "audit",
  access: "reader",
  request: {
    prefix: Type.Optional(patternField),
    after: Type.Optional(messageIdField),
    // An omitted limit arrives as 0.
    limit: { ...pageLimitField, minimum: 0 },
    newest_first: flagField,
    from_time: Type.Optional(instantField),
    to_time: Type.Optional(instantField),
    ...messageFilterProperties,
  },
  handler: async (request, { backend, readOptions }) => {
    const { prefix, after = "", limit, newest_first: newestFirst, from_time = "", to_time = "" } = request;
    const filter = { ...auditFilter(request), ...parseTimeRange(from_time, to_time) };
    const query = { after, limit: limit || PAGE_LIMIT_DEFAULT, newestFirst, filter } as const;
    const { records, next = "" } = await queryExisting(
      backend,
      listRecords,
      prefix === undefined ? query : { ...query, prefix },
      "linearizable",
      readOptions,
    );
    return { records: records.map(toEventMessage), next };
  },
});
