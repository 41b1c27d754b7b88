import type { AuditRequest } from "../../generated/sequentialid/sequential_id.js";
import type { AuditQuery } from "../../sequence/query.js";
import type { Backend } from "../backend.js";
import { answerOf } from "../endpoint/results.js";
import type { RpcNamed } from "../endpoint/rpc.js";
import { PAGE_LIMIT_DEFAULT } from "../schema/fields.js";
import { messageIdRule, optionalPrefixRule, pageLimitRule } from "../schema/grpc-validators.js";
import { eventOf, filterOf } from "./record-messages.js";

export function auditRpc(backend: Backend): RpcNamed<"audit"> {
  return {
    access: "reader",
    run: async (request, { isAborted }) => {
      const { answer } = await backend.query(auditQuery(request), "linearizable", { isAborted });
      const { records, next = "" } = answerOf(answer, "audit", request.prefix);
      return { records: records.map(eventOf), next };
    },
  };
}

/** @throws Problem VALIDATION_ERROR */
function auditQuery(request: AuditRequest): AuditQuery {
  const { prefix, after, limit: asked, newestFirst } = request;
  const limit = asked === 0 ? PAGE_LIMIT_DEFAULT : asked;
  optionalPrefixRule(prefix, "prefix");
  messageIdRule(after, "after");
  pageLimitRule(limit, "limit");
  const query = { kind: "audit", after, limit, newestFirst, filter: filterOf(request) } as const;
  return prefix === "" ? query : { ...query, prefix };
}
