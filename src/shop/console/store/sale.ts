import { isOutcomeUnknown } from "../../../console/writes/write-state.js";
import type { Product, SaleResponse, StoreCalls } from "./calls.js";

const ATTEMPTS = 6;
const PAUSE_MS = 200;

/** A line of the cart, with the request that sells it. */
export interface Sale {
  readonly line: { readonly product: Product; readonly quantity: number };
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
  /** Why the store rejected the last attempt. */
  readonly refusal?: string | undefined;
}

/** The error types after which the sale may have been made. */
const UNKNOWN: readonly unknown[] = ["timeout", "internal_error", undefined];
/** The rejections that come before the key is looked up, and so say nothing about an earlier attempt. */
const UNCHECKED: readonly unknown[] = ["server_error", "unauthenticated"];

/**
 * Sells one line, and retries after a version conflict or a lost response.
 * @param onSend gets the line before each request, because the page may be reloaded before the response arrives
 * @returns the line: sold, rejected or in doubt
 */
export async function sell(calls: StoreCalls, first: Sale, onSend: (sale: Sale) => void): Promise<Sale> {
  let sale: Sale = { ...first, refusal: undefined };
  for (let attempt = 1; attempt <= ATTEMPTS; attempt++) {
    onSend({ ...sale, isInDoubt: true });
    const { applied, newVersion, errorType, errorMessage } = await sendOnce(calls, sale);
    if (applied === true) return { ...sale, isInDoubt: false, isSold: true };
    if (UNKNOWN.includes(errorType) || (sale.isInDoubt && UNCHECKED.includes(errorType))) {
      sale = { ...sale, isInDoubt: true };
    } else {
      sale = { ...sale, isInDoubt: false, conflicts: sale.conflicts + 1 };
      const isConflict = errorType === "version_conflict" && newVersion !== undefined;
      if (!isConflict) return { ...sale, refusal: errorMessage ?? String(errorType) };
      sale = { ...sale, version: newVersion };
    }
    await new Promise((resolve) => setTimeout(resolve, PAUSE_MS * attempt));
  }
  return sale.isInDoubt ? sale : { ...sale, refusal: "the stock kept changing, so try again" };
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
