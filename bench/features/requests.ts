// A request for each endpoint, with its REST fields. gRPC and the clients send the same ones.

import { randomUUID } from "node:crypto";
import type { Responses } from "../../src/server/api/endpoints.js";
import type { Fields } from "./rest.js";
import { BOOK, newName, orderOf, productOf, reason, SHARED, type State, TEMPLATE, times, userOf } from "./state.js";

/**
 * The inputs of calls, by the call's name. A name may be followed by a comma and a variant. Whatever a function does to
 * prepare its input isn't timed. All reads are timed before the first write, so they see the state as it was filled.
 */
export type Samples<Input> = Readonly<
  Record<"reads" | "writes", Readonly<Record<string, (state: State) => Input | Promise<Input>>>>
>;

const LIST_LENGTH = 100;
export const FAR_FUTURE = "2999-01-01T00:00:00Z";

const prefix = BOOK;
const none = () => ({});
const book = () => ({ prefix });
const newDocument = () => ({ document_ref: randomUUID() });
const newDocuments = () => ({ prefix, documents: times(LIST_LENGTH, newDocument) });
const siteDraw = () => ({ prefix, siteId: "site-1", partitionId: "a", invoiceType: "on-cycle" });
const reservation = () => ({ prefix, ttl_seconds: 3600 });

export async function newNumber({ rest }: State) {
  const { full_number } = await rest.json<Responses["drawNumber"]>("drawNumber", { prefix, ...newDocument() });
  return { prefix, full_number };
}

export async function newNumbers({ rest }: State) {
  const { results } = await rest.json<Responses["numberDocuments"]>("numberDocuments", newDocuments());
  return { numbers: results.map(({ full_number }) => ({ prefix, full_number })) };
}

async function newReservation({ rest }: State) {
  return { id: (await rest.json<Responses["reserve"]>("reserve", reservation())).reservation_id };
}

export async function newSequence({ rest }: State) {
  const name = newName();
  await rest.send("defineSequence", { prefix: name, format_template: TEMPLATE });
  return { prefix: name };
}

/** The first numbers of a new sequence, as an older system would have issued them. */
export function oldNumbers(sequence: string, count: number) {
  return times(count, (index) => ({
    full_number: `${sequence}-${String(index + 1).padStart(7, "0")}`,
    ...newDocument(),
  }));
}

export async function newTenant({ rest }: State) {
  const tenant = newName();
  await rest.send("addTenant", { tenant });
  return { tenant };
}

export async function suspendedTenant(state: State) {
  const tenant = await newTenant(state);
  await state.rest.send("suspendTenant", { ...tenant, reason });
  return tenant;
}

export async function newKey({ rest }: State) {
  const name = newName();
  await rest.send("makeKey", { name, role: "drawer" });
  return { name };
}

async function newUser({ rest }: State) {
  return { id: (await rest.json<{ data: { id: number } }>("createUser", userOf(newName()))).data.id };
}

async function newOrder({ rest }: State) {
  return { id: (await rest.json<{ data: { id: number } }>("placeOrder", orderOf(0))).data.id };
}

async function newCreditNote(state: State) {
  const order = await newOrder(state);
  await state.rest.send("creditOrder", { ...order, reason });
  return { ...order, note: 1 };
}

/** Adds fields to a prepared request. */
function and(prepare: (state: State) => Promise<Fields>, fields: Fields) {
  return async (state: State) => ({ ...(await prepare(state)), ...fields });
}

export const REQUESTS: Samples<Fields> = {
  reads: {
    getStatus: book,
    previewNumbers: book,
    findNumbers: ({ last }) => ({ prefix, document_ref: last.document_ref }),
    "findNumbers, by full number": ({ last }) => ({ full_number: last.full_number }),
    "findNumbers, by counter": () => ({ counter: 3 }),
    "findNumbers, in all tenants": () => ({ prefix: `*:${SHARED}`, document_ref: "order-of-firm0" }),
    listUnfinishedImports: none,
    getSequence: book,
    getDefinition: book,
    planSequences: () => ({ sequences: [{ prefix: newName(), format_template: TEMPLATE }] }),
    listSequences: none,
    "listSequences, with status": () => ({ with_status: true, with_notices: true }),
    listActivity: none,
    listTenants: none,
    "listTenants, search": () => ({ search: "firm999" }),
    listRecords: book,
    "listRecords, by document": ({ last }) => ({ prefix, document_ref: last.document_ref }),
    listAllRecords: none,
    "listAllRecords, with numbers": () => ({ kind: "confirmed", order: "desc", with_numbers: true }),
    listEvents: none,
    "listEvents, with draws": () => ({ kind: "voided", with_draw: true }),
    exportRecords: book,
    listGaps: book,
    listUnconfirmed: () => ({ prefix, drawn_before: FAR_FUTURE }),
    validateNumbers: book,
    "validateNumbers, all sequences": none,
    "validateNumbers, issued twice": () => ({ prefix, issued_twice: true }),
    listOverlaps: none,
    listWarnings: none,
    listCheckpoints: book,
    summariseNumbers: book,
    listClosings: book,
    reportPeriod: ({ month }) => ({ prefix, period: month }),
    listKeys: none,
    getCluster: none,
    getSkipping: none,
    listPaused: none,
    getIncompleteness: book,
    downloadBackup: none,
    health: none,
    getHealth: none,
    getReady: none,
    getMetrics: none,
    getSitesStats: book,
    getSitesHealth: book,
    getSitesGaps: book,
    getSitesValidate: book,
    getSitesAudit: book,
    getSitesAuditNumber: () => ({ prefix, sequenceNumber: 3 }),
    listUsers: none,
    getUser: () => ({ id: 1 }),
    listOrders: none,
    "listOrders, of a user": () => ({ user_id: 1 }),
    getOrder: () => ({ id: 1 }),
    getInvoice: () => ({ id: 1 }),
    listAuditLogs: none,
    getAuditLog: () => ({ id: 1 }),
    listProducts: none,
    "listProducts, search": () => ({ search: "lamp 999" }),
    getProduct: () => ({ product_id: "SKU-0" }),
    listStockChanges: none,
    "listStockChanges, of a product": () => ({ product_id: "SKU-0" }),
    listAllotments: none,
  },
  writes: {
    drawNumber: () => ({ prefix, ...newDocument() }),
    drawNumberByGet: book,
    drawNumbersOfPrefix: () => ({ prefix, count: LIST_LENGTH }),
    drawNumbers: () => ({ prefix, count: LIST_LENGTH, ...newDocument() }),
    numberDocuments: newDocuments,
    reserve: reservation,
    confirm: newNumber,
    release: and(newNumber, { reason }),
    void: and(newNumber, { reason }),
    confirmReservation: newReservation,
    releaseReservation: newReservation,
    confirmBatch: newNumbers,
    releaseBatch: and(newNumbers, { reason }),
    voidBatch: and(newNumbers, { reason }),
    explain: and(newNumber, { reason }),
    correctDate: async (state) => ({ ...(await newNumber(state)), document_date: state.last.document_date, reason }),
    closePeriod: async (state) => ({ ...(await newSequence(state)), period: state.month, mode: "soft", reason }),
    takeNumbersOver: async (state) => {
      const sequence = await newSequence(state);
      return { ...sequence, numbers: oldNumbers(sequence.prefix, LIST_LENGTH), reason };
    },
    defineSequence: () => ({ prefix: newName(), format_template: TEMPLATE }),
    setDefinition: () => ({ prefix, description: newName() }),
    updateConfig: () => ({ config: { prefix, description: newName() } }),
    resetCounter: and(newSequence, { new_value: 100, reason }),
    resetCounterOfPrefix: and(newSequence, { new_value: 100, reason }),
    deleteSequence: and(newSequence, { reason }),
    addTenant: () => ({ tenant: newName() }),
    suspendTenant: and(newTenant, { reason }),
    resumeTenant: and(suspendedTenant, { reason }),
    makeKey: () => ({ name: newName(), role: "drawer" }),
    rotateKey: newKey,
    changeKey: and(newKey, { role: "reader" }),
    endKey: newKey,
    getSitesNext: siteDraw,
    postSitesNext: siteDraw,
    createUser: () => userOf(newName()),
    changeUser: and(newUser, { age: 37 }),
    deleteUser: newUser,
    placeOrder: () => orderOf(0),
    changeOrder: and(newOrder, { status: "delivered" }),
    deleteOrder: newOrder,
    creditOrder: and(newOrder, { reason }),
    getCreditNote: newCreditNote,
    voidCreditNote: and(newCreditNote, { reason }),
    createProduct: () => productOf(newName()),
    putProducts: () => ({ products: times(LIST_LENGTH, () => productOf(newName())) }),
    changeStock: () => ({ product_id: "SKU-0", pieces: 1 }),
  },
};

/** The request of each RPC whose name differs from its route's. */
export const REQUEST_OF_RPC: Readonly<Record<string, string>> = {
  getNext: "drawNumber",
  getNextBatch: "drawNumbers",
  findDocument: "findNumbers",
  getConfig: "getDefinition",
  validate: "validateNumbers",
  importNumbers: "takeNumbersOver",
  audit: "listRecords",
};
