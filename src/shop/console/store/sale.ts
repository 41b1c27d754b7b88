import { isOutcomeUnknown } from "../../../tools/console/writes/write-state.js";
import type { Quantity } from "../parts/quantity.js";
import { KeyNeeded, type Product, type SaleResponse, type StoreCalls } from "./calls.js";
import { money } from "./money.js";

const ATTEMPTS = 6;
const PAUSE_MS = 200;

/** A line of the cart, with the request that sells it. */
export interface Sale {
  readonly line: Quantity & { readonly product: Product };
  /** Identifies the line too. */
  readonly key: string;
  readonly version: number;
  /** The number of definite rejections. After each, the sale needs a new idempotency key. */
  readonly conflicts: number;
  /** The line may have been sold, so it can only be sent again, unchanged. */
  readonly isInDoubt: boolean;
  readonly isSold?: boolean;
  /** It was still in doubt when the next customer's sale began. */
  readonly isEarlier?: boolean;
  /** Why the last attempt didn't sell the line. */
  readonly refusal?: string | undefined;
}

/** The formatted price of these lines together. */
export function totalOf(sales: readonly Sale[]): string {
  return money(sales.reduce((sum, { line }) => sum + line.product.price * line.quantity, 0));
}

/** The error types after which the sale may have been made. */
const UNKNOWN: readonly unknown[] = ["timeout", "internal_error", undefined];
/** The rejections that come before the key is looked up, and so say nothing about an earlier attempt. */
const UNCHECKED: readonly unknown[] = ["server_error", "unauthenticated"];

/**
 * Sells one line at the price that it shows, and retries after a version conflict or a lost response.
 * @param onSend gets the line before each request, because the page may be reloaded before the response arrives
 * @returns the line: sold, rejected or in doubt
 */
export async function sell(calls: StoreCalls, first: Sale, onSend: (sale: Sale) => void): Promise<Sale> {
  let sale: Sale = { ...first, refusal: undefined };
  for (let attempt = 1; attempt <= ATTEMPTS; attempt++) {
    // A line that was left in doubt belongs to a sale that was agreed at its price.
    if (!first.isInDoubt && !sale.isInDoubt) sale = await withCurrentProduct(calls, sale);
    if (sale.refusal !== undefined) return sale;
    onSend({ ...sale, isInDoubt: true });
    sale = afterResponse(sale, await sendOnce(calls, sale));
    if (sale.isSold || sale.refusal !== undefined) return sale;
    await new Promise((resolve) => setTimeout(resolve, PAUSE_MS * attempt));
  }
  return sale.isInDoubt ? sale : { ...sale, refusal: "the stock kept changing, so try again" };
}

/** The line is sold, rejected, or to be sent again. */
function afterResponse(sale: Sale, { applied, newVersion, errorType, errorMessage }: SaleResponse): Sale {
  if (applied === true) return { ...sale, isInDoubt: false, isSold: true };
  if (UNKNOWN.includes(errorType) || (sale.isInDoubt && UNCHECKED.includes(errorType)))
    return { ...sale, isInDoubt: true };
  const rejected = { ...sale, isInDoubt: false, conflicts: sale.conflicts + 1 };
  return errorType === "version_conflict" && newVersion !== undefined
    ? { ...rejected, version: newVersion }
    : { ...rejected, refusal: errorMessage ?? String(errorType) };
}

/**
 * Gives the line its product's current version, or a refusal if the price isn't the line's any more. A later change of
 * the price then causes a version conflict.
 */
async function withCurrentProduct(calls: StoreCalls, sale: Sale): Promise<Sale> {
  const { productId, price } = sale.line.product;
  const product = await calls.product(productId).catch((error: Error) => error);
  if (product instanceof KeyNeeded) return { ...sale, refusal: "the till needs a valid API key" };
  if (product instanceof Error) return { ...sale, refusal: "the store didn't return its price, so try again" };
  if (product === undefined) return { ...sale, refusal: "this product no longer exists" };
  const change = `the price changed from ${money(price)} to ${money(product.price)}. Press Sell to accept it`;
  const refusal = product.price === price ? undefined : change;
  return { ...sale, line: { ...sale.line, product }, version: product.version, refusal };
}

function sendOnce(calls: StoreCalls, { line, version, conflicts, key }: Sale): Promise<SaleResponse> {
  const { productId } = line.product;
  return calls
    .sell({ productId, delta: -line.quantity, version, idempotencyKey: `${key}-${conflicts}` })
    .catch((error: Error) => ({
      errorType: isOutcomeUnknown(error) ? "timeout" : "server_error",
      errorMessage: error.message,
    }));
}
