import type { IncomingHttpHeaders } from "node:http";
import type { FastifyReply } from "fastify";
import { Type } from "typebox";
import { parseCondition, resolveExpectedVersion, versionTag } from "../../../api/rest/etag.js";
import { Problem } from "../../../api/schema/problem.js";
import type { Order } from "../../domain/orders/state.js";
import type { UserLookup } from "../users/directory.js";
import { sendData } from "../wire/envelope.js";
import type { OrdersPort } from "./backend.js";
import type { Dialect } from "./dialects.js";

interface Shown {
  readonly order: Order | undefined;
  readonly dialect: Dialect;
  /** The order's user; undefined to leave it out. */
  readonly found?: UserLookup;
}

/** Sends an order, with its revision as the ETag. */
export function sendOrder(reply: FastifyReply, status: number, { order, dialect, found }: Shown): FastifyReply {
  if (order === undefined) throw new Error("a command for an order ends with one");
  const user = found?.kind === "known" ? { user: dialect.userOfOrder(found.user) } : {};
  return sendData(reply.header("etag", versionTag(order.revision)), status, { ...dialect.order(order), ...user });
}

/** @throws Problem */
export async function existingOrder(orders: OrdersPort, id: number): Promise<Order> {
  const order = await orders.order(id);
  if (order === undefined) throw new Problem("NOT_FOUND", `there is no order ${id}`);
  return order;
}

/**
 * Users and orders have versions, like definitions of sequences: the ETag names the one that was read, and If-Match the
 * one to change.
 */

export const versionHeaders = Type.Object({
  "if-match": Type.Optional(
    Type.String({ description: "The ETag that was read: 412 if there is another version now" }),
  ),
});

/** The version that the request's conditions require; undefined for any. @throws Problem */
export function seenVersion(headers: IncomingHttpHeaders, inForce: () => Promise<number>): Promise<number | undefined> {
  return resolveExpectedVersion(parseCondition(headers), inForce);
}
