import type { Connection } from "../../tools/console/api/connection.js";
import { useLoaded, useShared } from "../../tools/console/state.js";
import type { ProductResponse } from "../domain/inventory/product-fields.js";
import { decimalsOf } from "../domain/orders/money.js";

/** The responses for users, orders and products, as far as the pages read them. */

export interface User {
  readonly id: number;
  readonly email: string;
  readonly name: string;
  readonly age: number;
  readonly active: boolean;
  readonly created_at: string;
}

export type OrderStatus = "pending" | "confirmed" | "shipped" | "delivered" | "cancelled";

export interface Order {
  readonly id: number;
  readonly user_id: number;
  readonly product_id: string;
  readonly quantity: number;
  readonly total_price: number;
  /** Only an order with lines has one. */
  readonly currency?: string;
  readonly status: OrderStatus;
  readonly created_at: string;
  readonly updated_at: string;
  /** Empty while the order only reserves stock, and has not been confirmed. */
  readonly invoice_number: string;
  readonly credit_notes?: readonly { readonly id: number; readonly number: string }[];
  readonly voided_credit_notes?: readonly number[];
  readonly fully_credited?: boolean;
  /** `number_gone`: the invoice number wasn't voided, because its sequence no longer has it. */
  readonly cancellation?: { readonly number_gone: boolean };
  readonly lines?: readonly {
    readonly line: number;
    readonly product_id: string;
    readonly name: string;
    readonly quantity: number;
  }[];
  /** Not in lists, nor while the user service is unreachable. */
  readonly user?: Pick<User, "id" | "email" | "name">;
}

export interface Invoice {
  readonly void: boolean;
  readonly seller: string;
  readonly customer: Pick<User, "name"> | null;
  readonly currency: string;
  readonly billing_address: string;
  readonly taxes_included: boolean;
  readonly lines: readonly InvoiceLine[];
  readonly taxes: readonly Tax[];
  readonly total_price: number;
  /** The sum of the credit notes, except the order's `voided_credit_notes`. */
  readonly credited?: Pick<Invoice, "lines" | "taxes">;
  readonly credit_notes: readonly {
    readonly id: number;
    readonly number: string;
    readonly total_price: number;
    readonly void?: boolean;
    readonly pieces: readonly { readonly line: number; readonly quantity: number; readonly restocked: boolean }[];
  }[];
}

export interface InvoiceLine {
  readonly line: number;
  readonly name: string;
  readonly quantity: number;
  readonly unit_price?: number;
  readonly discount?: number;
  readonly tax_rate?: number;
  readonly amount: number;
}

export interface Tax {
  readonly tax_rate: number;
  readonly net: number;
  readonly tax: number;
}

export type Product = ProductResponse;

/** A store's share of a product. */
export interface Allotment {
  readonly store_id: string;
  readonly product_id: string;
  readonly quantity: number;
}

/** One line of stock's history. */
export interface StockChange {
  readonly id: number;
  readonly time: string;
  readonly product_id: string;
  readonly kind: string;
  /** The change in available pieces; null if it was not recorded. */
  readonly pieces: number | null;
  readonly set_aside: number | null;
  /** These three describe a store's offline sale. */
  readonly sold?: number;
  readonly sold_at?: string;
  readonly missing?: number;
  readonly moved?: number;
  readonly from_store?: string;
  readonly to_store?: string;
  readonly available: number;
  readonly by: string;
  readonly generated_by: string;
  readonly store_id: string;
  readonly reference: string;
  readonly reason: string;
}

export interface One<Item> {
  readonly data: Item;
}

export interface List<Item> {
  readonly data: readonly Item[];
  readonly meta: {
    readonly page: number;
    readonly page_size: number;
    readonly total_pages: number;
    readonly total_count: number;
    /** The cursors of the neighbouring pages. */
    readonly previous_cursor?: string;
    readonly next_cursor?: string;
  };
}

/** Formats an amount with its currency, if that is known: "39.90 EUR", "500 JPY". */
export function priceText(amount: number, currency = ""): string {
  // A price in stock may have more decimals than its currency, which rounding would hide.
  const digits = { minimumFractionDigits: decimalsOf(currency), maximumFractionDigits: 6 };
  return `${amount.toLocaleString("en", digits)} ${currency}`.trim();
}

export function describeTax({ tax_rate: rate, net, tax }: Tax, currency: string): string {
  return `${rate}% tax on ${priceText(net, currency)}: ${priceText(tax, currency)}`;
}

export async function readProduct(connection: Connection, id: string, signal?: AbortSignal): Promise<Product> {
  return (await connection.get<One<Product>>(`api/v1/products/${encodeURIComponent(id)}`, { signal })).data;
}

const PRODUCTS_PER_PAGE = 20;
const PRODUCTS_EVERY_MS = 3000;

/** Loads a page of products. A search reads all of them on the node, so it isn't polled. */
export function useProducts(query: { readonly search: string; readonly cursor?: string; readonly page?: number }) {
  const { connection } = useShared();
  return useLoaded<List<Product>>(
    (signal) => connection.get("api/v1/products", { query: { ...query, page_size: PRODUCTS_PER_PAGE }, signal }),
    JSON.stringify(query),
    query.search === "" ? PRODUCTS_EVERY_MS : undefined,
  );
}

/** Whether an order has credit notes that it hasn't voided. */
export function hasCredits({ credit_notes: notes = [], voided_credit_notes: voided = [] }: Order): boolean {
  return notes.length > voided.length;
}

/** Each status's successor, and the label of the button that sets it. */
export const NEXT_STATUS: Partial<Record<OrderStatus, { readonly status: OrderStatus; readonly action: string }>> = {
  pending: { status: "confirmed", action: "Mark as paid" },
  confirmed: { status: "shipped", action: "Mark as shipped" },
  shipped: { status: "delivered", action: "Mark as delivered" },
  cancelled: { status: "pending", action: "Reopen the order" },
};
