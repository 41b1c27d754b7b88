import type { IncomingHttpHeaders } from "node:http";
import { Type } from "typebox";
import { requireIfMatch } from "../../../api/rest/etag.js";
import type { RestApp } from "../../../api/rest/types.js";
import { reasonField } from "../../../api/schema/fields.js";
import { withUnknownFields } from "../../../api/schema/unknown-fields.js";
import { sendData } from "../wire/envelope.js";
import { accepted } from "../wire/errors.js";
import { dialectFields, idParams } from "../wire/field-schemas.js";
import { authorOf, routesOf } from "../wire/route-options.js";
import type { OrdersPort } from "./backend.js";
import type { Dialect } from "./dialects.js";
import { existingOrder, sendOrder } from "./order-response.js";
import { requireSentBack, strayRules } from "./read-only-fields.js";
import { orderResponses, RESPONSES } from "./responses.js";
import { seenVersion, versionHeaders } from "./versions.js";

/** Registers the routes that change and delete an order. */
export function orderChangeRoutes(
  app: RestApp,
  { orders, dialect }: { readonly orders: OrdersPort; readonly dialect: Dialect },
): void {
  const route = routesOf("orders");
  const one = { params: idParams, headers: versionHeaders };
  const revisionMeant = (headers: IncomingHttpHeaders, id: number) =>
    seenVersion(headers, async () => (await existingOrder(orders, id)).revision);
  // The reason only applies to a cancellation.
  const fields = { reason: Type.Optional(reasonField), ...dialectFields(dialect.fields.changedOrder) };
  const changedOrder = withUnknownFields(Type.Object(fields), strayRules("order", dialect).changed);
  const changing = route(
    "changeOrder",
    "Change an order's status: cancelling voids its number and puts its pieces back",
    { ...one, body: changedOrder },
    orderResponses(dialect).one,
  );
  app.put("/orders/:id", changing, async (request, reply) => {
    const id = Number(request.params.id);
    await requireSentBack("order", request.body, async () => dialect.order(await existingOrder(orders, id)));
    const status = dialect.statusIn(request.body);
    const revision = await revisionMeant(request.headers, id);
    if (status === undefined) {
      const order = await existingOrder(orders, id);
      requireIfMatch(order.revision, request.headers);
      return sendOrder(reply, 200, { order, dialect });
    }
    const { reason } = request.body;
    const { order } = accepted(await orders.setStatus(id, { status, reason, revision }, authorOf(request)));
    return sendOrder(reply, 200, { order, dialect });
  });
  const deleting = route(
    "deleteOrder",
    "Delete an order: its number stays taken. Cancel it first to put its pieces back",
    one,
    RESPONSES.message,
  );
  app.delete("/orders/:id", deleting, async (request, reply) => {
    const id = Number(request.params.id);
    const revision = await revisionMeant(request.headers, id);
    accepted(await orders.change({ $case: "deleteOrder", value: { id, revision } }, authorOf(request)));
    return sendData(reply, 200, { message: "Order deleted successfully" });
  });
}
