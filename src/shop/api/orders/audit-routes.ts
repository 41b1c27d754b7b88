import { Type } from "typebox";
import { instantText } from "../../../api/endpoint/number-formatter.js";
import type { RestApp } from "../../../api/rest/types.js";
import { Problem } from "../../../api/schema/problem.js";
import type { AuditEntry } from "../../domain/orders/pages.js";
import { sendData } from "../wire/envelope.js";
import { described, idParams } from "../wire/field-schemas.js";
import { cursorQuery, sendCursorPage, windowOf } from "../wire/paging.js";
import { routesOf } from "../wire/route-options.js";
import type { OrdersPort } from "./backend.js";
import { RESPONSES } from "./responses.js";

const text = (most: number) =>
  Type.Optional(described(Type.String({ maxLength: most }), `a text of at most ${most} characters`));

const listQuery = Type.Object({
  ...cursorQuery,
  search: text(200),
  actor: text(200),
  action: text(100),
  resource_type: text(100),
  resource_id: text(100),
  status: Type.Optional(described(Type.Enum(["active", "deleted"]), "one of active, deleted")),
});

/** Registers the routes that list changes of users and orders. They read the append-only journal. */
export function auditRoutes(app: RestApp, orders: OrdersPort): void {
  const route = routesOf("audit");
  app.get(
    "/audit-logs",
    route(
      "listAuditLogs",
      "List changes of users and orders, newest first",
      { querystring: listQuery },
      RESPONSES.audits,
    ),
    async ({ query }, reply) => {
      const { search, actor, action, resource_type: resource, resource_id: resourceId, status } = query;
      // Audit entries are never deleted.
      const page =
        status === "deleted"
          ? { items: [], total: 0, newer: 0 }
          : await orders.auditEntries({ search, actor, action, resource, resourceId }, windowOf(query));
      return sendCursorPage(reply, query, page, shownEntry);
    },
  );
  const one = route("getAuditLog", "One change of a user or an order", { params: idParams }, RESPONSES.audit);
  app.get("/audit-logs/:id", one, async ({ params: { id } }, reply) => {
    const entry = await orders.auditEntry(Number(id));
    if (entry === undefined) throw new Problem("NOT_FOUND", `there is no audit log ${id}`);
    return sendData(reply, 200, shownEntry(entry));
  });
}

function shownEntry(entry: AuditEntry): object {
  const { id, actor, action, resource, resourceId, description, time, messageId, requestId } = entry;
  const at = instantText(time);
  return {
    ...{ id, actor, action, resource_type: resource, resource_id: String(resourceId), description },
    metadata: JSON.stringify({ message_id: messageId, request_id: requestId }),
    ...{ status: "active", created_by: actor, updated_by: actor, created_at: at, updated_at: at },
  };
}
