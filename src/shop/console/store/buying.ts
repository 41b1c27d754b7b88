import { KeyNeeded, type Product, type SaleResponse, type StoreCalls } from "./calls.js";

const ATTEMPTS = 6;
const PAUSE_MS = 200;

export interface Purchase {
  readonly state: "under way" | "bought" | "refused";
  readonly text: string;
}

/**
 * Buys a product. After a version conflict it retries with the store's version and a new key. Without a response it
 * sends the same request again, which can never buy twice.
 * @param report shows each step to the buyer
 */
export async function buy(
  calls: Pick<StoreCalls, "sell">,
  { productId, version }: Pick<Product, "productId" | "version">,
  quantity: number,
  report: (purchase: Purchase) => void,
): Promise<void> {
  let sale = { productId, delta: -quantity, version, idempotencyKey: newKey() };
  for (let attempt = 1; attempt <= ATTEMPTS; attempt++) {
    const answer = await calls.sell(sale).catch((error: unknown): SaleResponse => {
      if (error instanceof KeyNeeded) throw error;
      return { errorType: "timeout" };
    });
    const { applied, newQuantity = 0, newVersion, errorType, errorMessage } = answer;
    if (applied === true)
      return report({
        state: "bought",
        text: `Bought${attempt === 1 ? "" : ` at attempt ${attempt}`}; ${newQuantity} left.`,
      });
    if (errorType === "version_conflict" && newVersion !== undefined) {
      report({ state: "under way", text: `Another buyer was faster: ${newQuantity} left. Trying again (${attempt}).` });
      sale = { ...sale, version: newVersion, idempotencyKey: newKey() };
    } else if (errorType === "timeout" || errorType === "internal_error" || errorType === undefined) {
      report({ state: "under way", text: `No answer yet. Asking again (${attempt}).` });
    } else return report({ state: "refused", text: errorMessage ?? errorType });
    await new Promise((resolve) => setTimeout(resolve, PAUSE_MS * attempt));
  }
  report({ state: "refused", text: "It did not work out. Look at what is left, and try again." });
}

/** crypto.randomUUID only exists on secure pages, and a store's page may be plain HTTP. */
function newKey(): string {
  return Array.from(crypto.getRandomValues(new Uint8Array(16)), (byte) => byte.toString(16).padStart(2, "0")).join("");
}
