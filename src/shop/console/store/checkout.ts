import { FolioError } from "../../../client/error.js";
import { randomHex } from "../../../client/idempotency-lanes.js";
import { tabList } from "../../../console/writes/tab-storage.js";
import { isOutcomeUnknown, type Send } from "../../../console/writes/write-state.js";
import type { Product, SaleResponse, StoreCalls } from "./calls.js";

const ATTEMPTS = 6;
const PAUSE_MS = 200;

export interface Line {
  readonly product: Product;
  readonly quantity: number;
  /** The progress of buying this line; absent before checkout. */
  readonly purchase?: Purchase;
}

interface Purchase {
  readonly state: "under way" | "bought" | "refused";
  readonly text: string;
}

/** A line's request, which must stay the same while its outcome is unknown. */
interface Sale {
  readonly line: Line;
  readonly key: string;
  version: number;
  /** Each version conflict is a definite rejection, after which the sale needs a new key. */
  conflicts: number;
  isInDoubt: boolean;
}

/** The sales of a checkout that hasn't finished. They survive a reload. */
export const OPEN_SALES = tabList<Sale>("folio-sales");

export function toSale(line: Line): Sale {
  return { line, key: randomHex(16), version: line.product.version, conflicts: 0, isInDoubt: false };
}

/**
 * Returns the write that buys these lines one by one. It stops at a line whose outcome stays unknown, and continues with
 * that line's request when it is sent again.
 * @param report shows each step to the buyer
 */
export function checkout(calls: StoreCalls, sales: readonly Sale[], report: (line: Line) => void): Send {
  const open = new Set(sales);
  return async () => {
    for (const sale of open) {
      const show = (purchase: Purchase) => report({ ...sale.line, purchase });
      const send = () => {
        // The page may be reloaded before the response arrives.
        OPEN_SALES.write([...open].map((one) => ({ ...one, isInDoubt: one === sale })));
        return sendOnce(calls, sale);
      };
      show(await buy(sale, send, (text) => show({ state: "under way", text })));
      open.delete(sale);
    }
    OPEN_SALES.write([]);
  };
}

/** The error types after which the sale may have been made. */
const UNKNOWN: readonly unknown[] = ["timeout", "internal_error", undefined];
/** The rejections that come before the key is looked up, and so say nothing about an earlier attempt. */
const UNCHECKED: readonly unknown[] = ["server_error", "unauthenticated"];

/** Buys one line, and retries after a version conflict or a lost response. @throws FolioError OUTCOME_UNKNOWN */
async function buy(
  sale: Sale,
  send: () => Promise<SaleResponse>,
  onProgress: (text: string) => void,
): Promise<Purchase> {
  for (let attempt = 1; attempt <= ATTEMPTS; attempt++) {
    const { applied, newQuantity = 0, newVersion, errorType, errorMessage } = await send();
    const bought = attempt === 1 ? "Bought" : `Bought at attempt ${attempt}`;
    if (applied === true) return { state: "bought", text: `${bought}; ${newQuantity} left.` };
    sale.isInDoubt = UNKNOWN.includes(errorType) || (sale.isInDoubt && UNCHECKED.includes(errorType));
    if (sale.isInDoubt) onProgress(`No response yet. Trying again (${attempt}).`);
    else if (errorType === "version_conflict" && newVersion !== undefined) {
      onProgress(`Another customer bought some first: ${newQuantity} left. Trying again (${attempt}).`);
      sale.version = newVersion;
      sale.conflicts += 1;
    } else return { state: "refused", text: errorMessage ?? String(errorType) };
    await new Promise((resolve) => setTimeout(resolve, PAUSE_MS * attempt));
  }
  if (!sale.isInDoubt) return { state: "refused", text: "Not bought, because the stock kept changing. Try again." };
  onProgress("No response from the store.");
  throw new FolioError("OUTCOME_UNKNOWN", "the store did not confirm the sale");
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
