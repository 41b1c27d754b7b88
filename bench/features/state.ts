// The data that the features are timed on. It is written through REST, so that any release can hold it.

import { randomUUID } from "node:crypto";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { DAY_MS } from "../../src/lib/time.js";
import type { Responses } from "../../src/server/api/endpoints.js";
import type { Rest } from "./rest.js";

/** The sequence with a year of documents. */
export const BOOK = "BOOK";
/** The sequence of which each tenant has a copy. */
export const SHARED = "SALE";
export const TEMPLATE = "{PREFIX}-{SEQ:7}";
export const reason = "the benchmark";

const DOCUMENTS_PER_SEQUENCE = 100;
const DOCUMENTS_PER_ORDER = 10;
const LIST_LENGTH = 1000;
const PRODUCTS_PER_CALL = 100;
const IN_FLIGHT = 32;
const LIST_HEADER = "full_number,document_date,document_ref,status,sequence,tenant";

interface Numbered {
  readonly full_number: string;
  readonly document_ref: string;
  readonly document_date: string;
}

export interface State {
  readonly rest: Rest;
  /** The commands' working directory. It has book.csv, month.csv, and all.csv with every sequence's numbers. */
  readonly folder: string;
  /** How many documents the book has. */
  readonly size: number;
  /** The book's last month, which has ended. */
  readonly month: string;
  /** The book's last number in use. */
  readonly last: Numbered;
}

export function times<Item>(count: number, make: (index: number) => Item): Item[] {
  return Array.from({ length: count }, (_, index) => make(index));
}

/** A name that hasn't been used for any sequence, tenant, key or product. */
export function newName(): string {
  return `N${randomUUID().slice(0, 8).toUpperCase()}`;
}

export function productOf(id: string) {
  return { product_id: id, name: `Lamp ${id}`, available: 1_000_000, price: 39.9 };
}

export function userOf(name: string) {
  return { email: `${name.toLowerCase()}@example.com`, name: "Ada Lovelace", age: 36 };
}

export function orderOf(index: number) {
  return { user_id: 1, currency: "EUR", lines: [{ product_id: `SKU-${index}`, quantity: 2, tax_rate: 19 }] };
}

async function repeatConcurrently(count: number, action: (index: number) => Promise<unknown>): Promise<void> {
  let next = 0;
  const caller = async () => {
    while (next < count) await action(next++);
  };
  await Promise.all(times(IN_FLIGHT, caller));
}

/** Of every hundred numbers, one is void, one released and one unconfirmed. @returns the numbers in use */
async function fillBook(rest: Rest, size: number): Promise<Numbered[]> {
  const now = new Date();
  const lastDayMs = Date.UTC(now.getUTCFullYear(), now.getUTCMonth(), 0);
  const dateOf = (index: number) => new Date(lastDayMs - Math.floor(((size - 1 - index) * 365) / size) * DAY_MS);
  await rest.send("defineSequence", { prefix: BOOK, format_template: TEMPLATE });
  const inUse: Numbered[] = [];
  for (let first = 0; first < size; first += LIST_LENGTH) {
    const documents = times(Math.min(LIST_LENGTH, size - first), (index) => ({
      document_ref: randomUUID(),
      document_date: dateOf(first + index)
        .toISOString()
        .slice(0, 10),
    }));
    const { results } = await rest.json<Responses["numberDocuments"]>("numberDocuments", { prefix: BOOK, documents });
    const drawn = documents.map((document, index) => ({ ...document, full_number: results[index]?.full_number ?? "" }));
    const from = (start: number, end: number) => drawn.filter((_, index) => index % 100 >= start && index % 100 < end);
    const settle = async (name: string, chosen: readonly Numbered[], fields = {}) => {
      const numbers = chosen.map(({ full_number }) => ({ prefix: BOOK, full_number }));
      if (numbers.length > 0) await rest.send(name, { numbers, ...fields });
    };
    await settle("voidBatch", from(0, 1), { reason });
    await settle("releaseBatch", from(1, 2), { reason });
    await settle("confirmBatch", from(3, 100));
    inUse.push(...from(2, 100));
  }
  return inUse;
}

/** Creates this many sequences and tenants, with one number each. @returns their rows of a list */
async function fillSequences(rest: Rest, count: number, date: string): Promise<string[]> {
  await rest.send("defineSequence", { prefix: SHARED, format_template: TEMPLATE, per_tenant: true });
  const rows: string[] = [];
  const draw = async (sequence: string, tenant: string) => {
    const document = { document_ref: `order-of-${tenant || sequence}`, document_date: date };
    const prefix = tenant === "" ? sequence : `${tenant}:${sequence}`;
    const { full_number } = await rest.json<Responses["drawNumber"]>("drawNumber", { prefix, ...document });
    rows.push(rowOf({ ...document, full_number }, sequence, tenant));
  };
  await repeatConcurrently(count, async (index) => {
    await rest.send("defineSequence", { prefix: `S${index}`, format_template: TEMPLATE });
    await draw(`S${index}`, "");
    await rest.send("addTenant", { tenant: `firm${index}` });
    await draw(SHARED, `firm${index}`);
  });
  return rows;
}

/** Creates this many products and orders, and a user for every ten. */
async function fillShop(rest: Rest, count: number): Promise<void> {
  await rest.send("defineSequence", { prefix: "INV", format_template: TEMPLATE });
  const products = times(count, (index) => productOf(`SKU-${index}`));
  for (let first = 0; first < count; first += PRODUCTS_PER_CALL) {
    await rest.send("putProducts", { products: products.slice(first, first + PRODUCTS_PER_CALL) });
  }
  const users = Math.ceil(count / 10);
  await repeatConcurrently(users, (index) => rest.send("createUser", userOf(`user${index}`)));
  await repeatConcurrently(count, (index) =>
    rest.send("placeOrder", { ...orderOf(index), user_id: 1 + (index % users) }),
  );
}

function rowOf({ full_number, document_date, document_ref }: Numbered, sequence: string, tenant = ""): string {
  return [full_number, document_date, document_ref, "valid", sequence, tenant].join(",");
}

/** Fills an empty cluster. Everything in it grows in proportion to `size`. */
export async function fillState(rest: Rest, folder: string, size: number): Promise<State> {
  const book = await fillBook(rest, size);
  const last = book.at(-1);
  if (last === undefined) throw new Error(`a book of ${size} documents has no number in use`);
  const month = last.document_date.slice(0, 7);
  const others = await fillSequences(rest, Math.ceil(size / DOCUMENTS_PER_SEQUENCE), last.document_date);
  await fillShop(rest, Math.ceil(size / DOCUMENTS_PER_ORDER));
  const rows = book.map((number) => rowOf(number, BOOK));
  const lists = {
    "book.csv": rows,
    "month.csv": rows.filter((_, index) => book[index]?.document_date.startsWith(month)),
    "all.csv": [...rows, ...others],
  };
  for (const [name, list] of Object.entries(lists)) {
    await writeFile(join(folder, name), `${LIST_HEADER}\n${list.join("\n")}\n`);
  }
  return { rest, folder, size, month, last };
}
