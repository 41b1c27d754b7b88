import { randomUUID } from "node:crypto";
import type { FastifyReply, FastifyRequest } from "fastify";
import { Type } from "typebox";
import { accepts } from "../../../api/events/sse.js";
import type { RestApp } from "../../../api/rest/types.js";
import { reasonField } from "../../../api/schema/fields.js";
import { Problem } from "../../../api/schema/problem.js";
import { LINES_MAX } from "../../domain/orders/cart.js";
import type { CreditNote, Order } from "../../domain/orders/state.js";
import type { UserLookup } from "../users/directory.js";
import { sendData } from "../wire/envelope.js";
import { accepted } from "../wire/errors.js";
import {
  described,
  idParams,
  integerParameter,
  keyFields,
  keyOf,
  noQuery,
  positiveInteger,
} from "../wire/field-schemas.js";
import { authorOf, routesOf } from "../wire/route-options.js";
import type { OrdersPort } from "./backend.js";
import { creditDocument, invoiceDocument } from "./invoice.js";
import { documentPage } from "./invoice-page.js";
import { type DocumentResponse, documentResponses } from "./responses.js";

const noteParams = Type.Object({ ...idParams.properties, note: integerParameter("a whole number from 1 on") });
const credited = Type.Object({ line: positiveInteger(), quantity: positiveInteger() });
const newNote = Type.Object(
  {
    lines: Type.Optional(
      described(Type.Array(credited, { minItems: 1, maxItems: LINES_MAX }), `a list of 1 to ${LINES_MAX} lines`),
    ),
    reason: Type.Optional(reasonField),
    restock: Type.Optional(described(Type.Boolean(), "true or false")),
    ...keyFields.body,
  },
  { examples: [{ lines: [{ line: 1, quantity: 1 }], reason: "it arrived broken" }] },
);

interface Invoicing {
  readonly orders: OrdersPort;
  readonly userOf: (id: number) => Promise<UserLookup>;
}

/** Registers the routes for invoices and credit notes, as JSON or as a page to print. */
export function invoiceRoutes(app: RestApp, { orders, userOf }: Invoicing): void {
  const route = routesOf("orders");
  /** Includes deleted orders, since their invoices were sent. */
  const invoiced = async (id: number) => {
    const order = await orders.placedOrder(id);
    if (order === undefined) throw new Problem("NOT_FOUND", `there is no order ${id}`);
    if (order.invoiceNumber === "") throw new Problem("NOT_FOUND", `order ${id} has no invoice before it is confirmed`);
    return order;
  };
  /** Builds the invoice, or one of its credit notes. */
  const documentOf = async (order: Order, note?: CreditNote): Promise<DocumentResponse> => {
    const found = order.customer === undefined ? await userOf(order.userId) : undefined;
    const customer = found?.kind === "known" ? found.user : null;
    const shown = note === undefined ? invoiceDocument(order, customer) : creditDocument(order, note, customer);
    return { ...shown, date: (await orders.dateOf(order, shown.number)) ?? shown.issued_at.slice(0, 10) };
  };
  const getting = route(
    "getInvoice",
    "An order's invoice, as JSON or as a page",
    { params: idParams, ...noQuery },
    documentResponses.one,
  );
  app.get("/orders/:id/invoice", getting, async (request, reply) => {
    return sendDocument(request, reply, await documentOf(await invoiced(Number(request.params.id))));
  });
  const notes = "/orders/:id/credit-notes";
  const gettingNote = route(
    "getCreditNote",
    "One of an order's credit notes",
    { params: noteParams, ...noQuery },
    documentResponses.one,
  );
  app.get(`${notes}/:note`, gettingNote, async (request, reply) => {
    const { id, note: place } = request.params;
    const order = await invoiced(Number(id));
    const note = order.creditNotes[Number(place) - 1];
    if (note === undefined) throw new Problem("NOT_FOUND", `order ${id} has no credit note ${place}`);
    return sendDocument(request, reply, await documentOf(order, note));
  });
  const crediting = route(
    "creditOrder",
    "Credit some of an invoice, or all that is left, under a number of its own",
    { params: idParams, body: newNote, headers: keyFields.headers },
    documentResponses.created,
  );
  app.post(notes, crediting, async (request, reply) => {
    const { lines, reason = "", restock: restocks = false } = request.body;
    const reference = keyOf(request) ?? randomUUID();
    const credit = { lines, reason, reference, restocks };
    const { order } = accepted(await orders.credit(Number(request.params.id), credit, authorOf(request)));
    const note = order?.creditNotes.find((one) => one.reference === reference);
    if (order === undefined || note === undefined) throw new Error("a credit ends with a note");
    return sendData(reply, 201, await documentOf(order, note));
  });
}

function sendDocument({ headers }: FastifyRequest, reply: FastifyReply, document: DocumentResponse): FastifyReply {
  reply.header("vary", "Accept");
  if (!accepts(headers.accept, "text/html")) return sendData(reply, 200, document);
  const { headers: own, page } = documentPage(document);
  return reply.headers(own).send(page);
}
