import { RestError, sendJson } from "../../../client/rest/core.js";
import { propertiesOf } from "../../../lib/properties.js";
import { isAboutAddress, isSendableKey, pageFetch } from "../../../tools/console/api/connection.js";
import { sentence } from "../../../tools/console/format.js";
import { tabList } from "../../../tools/console/writes/tab-storage.js";

/** The responses of src/shop/api/store/routes.ts. */

export interface Product {
  readonly productId: string;
  readonly name: string;
  readonly available: number;
  /** What is left of this store's share; absent if it has none. */
  readonly setAside?: number;
  readonly version: number;
  readonly price: number;
}

export interface ProductList {
  readonly products: readonly Product[];
  readonly pagination: { readonly offset: number; readonly limit: number; readonly total_count: number };
}

export interface SyncStatus {
  readonly storeId: string;
  readonly lastSyncSuccess: boolean;
  readonly ageSeconds: number;
  readonly unsettledSales: number;
}

export interface SaleResponse {
  readonly applied?: boolean;
  readonly newVersion?: number;
  readonly errorType?: string;
  readonly errorMessage?: string;
}

const TIMEOUT_MS = 10_000;
const SAVED_KEY = tabList<string>("folio-till-key");
const INVALID_KEY = "This key isn't valid. It may be mistyped, expired or revoked. Enter another:";

/** The store requires an API key. */
export class KeyNeeded extends Error {}

export class StoreCalls {
  readonly #base: string;
  /** The key that the clerk entered; undefined until the store has asked for one. */
  #key = SAVED_KEY.read()[0];

  constructor(base: string) {
    this.#base = base;
  }

  setKey(key: string): void {
    this.#key = key;
    SAVED_KEY.write([key]);
  }

  products(search: string, offset: number, limit: number): Promise<ProductList> {
    return this.#call(`inventory?${new URLSearchParams({ search, offset: String(offset), limit: String(limit) })}`);
  }

  /** The product with exactly this id, if there is one. */
  async product(id: string): Promise<Product | undefined> {
    const found = await this.#call<Product>(`inventory/${encodeURIComponent(id)}`).catch((error: unknown) => {
      if (error instanceof RestError && error.status === 404) return undefined;
      throw error;
    });
    // An id such as "." leads to another path.
    return found?.productId === id ? found : undefined;
  }

  syncStatus(): Promise<SyncStatus> {
    return this.#call("sync/status");
  }

  sell(sale: {
    readonly productId: string;
    readonly delta: number;
    readonly version: number;
    readonly idempotencyKey: string;
  }): Promise<SaleResponse> {
    return this.#call("inventory/updates", sale);
  }

  /** Returns the body of a response, even for a rejected sale. @throws KeyNeeded, or Error for any other failure */
  async #call<Result>(path: string, body?: object): Promise<Result> {
    const method = body === undefined ? "GET" : "POST";
    const key = this.#key;
    if (key !== undefined && !isSendableKey(key)) throw new KeyNeeded(INVALID_KEY);
    const request = { method, body, headers: { "x-api-key": key ?? "demo" }, timeoutMs: TIMEOUT_MS };
    try {
      return (await sendJson(new URL(this.#base), { ...request, path, fetch: pageFetch(undefined) })).body as Result;
    } catch (error) {
      if (!(error instanceof RestError)) throw error;
      if (error.status === 401 || (error.status === 403 && body === undefined))
        throw new KeyNeeded(whyKeyIsNeeded(error, key));
      if (body === undefined || propertiesOf(error.body)["errorType"] === undefined) throw error;
      return error.body as Result;
    }
  }
}

function whyKeyIsNeeded({ body }: RestError, key: string | undefined): string {
  const { error: reason } = propertiesOf(body);
  if (typeof reason === "string" && isAboutAddress(reason)) return sentence(reason);
  return key === undefined ? "This store requires a different API key." : INVALID_KEY;
}
