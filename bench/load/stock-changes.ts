import { credentials, Metadata, type ServiceError } from "@grpc/grpc-js";
import {
  ChangeStockRequest,
  type CreateProductsRequest,
  type ItemsResponse,
  type ListProductsResponse,
  StockServiceClient,
} from "../../src/generated/stock/stock.js";
import type { LocalCluster } from "../../src/tools/cli/launcher/launcher.js";
import { frameOf } from "../drivers/grpc-frame.js";
import { runHttp2Load } from "../drivers/http2-load.js";
import { disagreement, type GrpcCall } from "../drivers/load.js";
import { leaderOf, pidsOf } from "../lib/measured-cluster.js";
import { processorSeconds } from "../lib/processor-time.js";
import { withProcessorTime } from "./comparison.js";
import type { ProductListing, StockChanges } from "./report.js";

const IN_FLIGHT = 64;
/**
 * Far more products than calls in flight. Each change states the product's expected version, so the product's
 * previous change must have finished by then.
 */
const PRODUCTS = 4000;
const PRODUCTS_PER_PAGE = 200;
/** All products are read page by page at these two sizes, to show how the cost grows. */
const [FEW_PRODUCTS, MANY_PRODUCTS] = [2000, 20_000];
/** The default page of /v1/inventory. */
const LISTED_PER_PAGE = 50;
export const STOCK_KEY = "bench-admin";

function productId(place: number): string {
  return `SKU-${String(place).padStart(5, "0")}`;
}

/** Builds the next change of stock. @param made how many changes were sent before it */
function changeAfter(made: number): GrpcCall {
  const change = {
    productId: productId(made % PRODUCTS),
    delta: -1n,
    version: BigInt(1 + Math.floor(made / PRODUCTS)),
    idempotencyKey: `change ${made}`,
  };
  const message = ChangeStockRequest.encode(ChangeStockRequest.fromPartial({ change })).finish();
  return { path: "/stock.StockService/ChangeStock", frame: frameOf(message) };
}

function answered<Answer>(call: (done: (error: ServiceError | null, answer: Answer) => void) => void): Promise<Answer> {
  return new Promise((resolve, reject) => {
    call((error, answer) => {
      if (error === null) resolve(answer);
      else reject(error);
    });
  });
}

async function createProducts(client: StockServiceClient, first: number, end: number): Promise<void> {
  const products = Array.from({ length: end - first }, (_, place) => ({
    productId: productId(first + place),
    name: "Lamp",
    available: 1_000_000_000n,
    price: 1,
  }));
  const request: CreateProductsRequest = { products };
  const metadata = new Metadata();
  metadata.set("x-api-key", STOCK_KEY);
  await answered<ItemsResponse>((done) => client.createProducts(request, metadata, done));
}

/** How often products were changed: each change adds 1 to a version. */
async function changesOf(client: StockServiceClient): Promise<number> {
  let changes = 0;
  for (let offset = 0; offset < PRODUCTS; offset += PRODUCTS_PER_PAGE) {
    const page = { offset: BigInt(offset), limit: BigInt(PRODUCTS_PER_PAGE) };
    const { products } = await answered<ListProductsResponse>((done) => client.listProducts(page, done));
    changes += products.reduce((sum, { version }) => sum + Number(version) - 1, 0);
  }
  return changes;
}

/** Reads all products by offset. A short list is read several times, because CPU time is counted in coarse ticks. */
async function readPages(client: StockServiceClient, products: number): Promise<void> {
  for (let read = 0; read < MANY_PRODUCTS; read += LISTED_PER_PAGE) {
    const page = { offset: BigInt(read % products), limit: BigInt(LISTED_PER_PAGE) };
    const listed = await answered<ListProductsResponse>((done) => client.listProducts(page, done));
    if (listed.products[0]?.productId !== productId(read % products))
      throw new Error(`the page at ${page.offset} is wrong`);
  }
}

async function listProducts(
  cluster: LocalCluster,
  client: StockServiceClient,
  products: number,
): Promise<ProductListing> {
  // The first run warms up, while the nodes finish writing the new products to disk.
  await readPages(client, products);
  const before = processorSeconds(pidsOf(cluster));
  await readPages(client, products);
  const seconds = processorSeconds(pidsOf(cluster)) - before;
  return { products, processorMs: (seconds * 1000 * products) / MANY_PRODUCTS };
}

export async function changeStock(
  cluster: LocalCluster,
  { seconds, warmUpSeconds }: { readonly seconds: number; readonly warmUpSeconds: number },
): Promise<StockChanges> {
  const address = cluster.grpc(await leaderOf(cluster));
  const [host = "", port] = address.split(":");
  const client = new StockServiceClient(address, credentials.createInsecure());
  try {
    await createProducts(client, 0, FEW_PRODUCTS);
    const few = await listProducts(cluster, client, FEW_PRODUCTS);
    await createProducts(client, FEW_PRODUCTS, PRODUCTS);
    let made = 0;
    const plan = { host, port: Number(port), prefix: "", inFlight: IN_FLIGHT };
    const next = () => changeAfter(made++);
    await runHttp2Load({ ...plan, seconds: warmUpSeconds }, next);
    const before = await changesOf(client);
    const measured = await withProcessorTime(
      () => pidsOf(cluster),
      () => runHttp2Load({ ...plan, seconds }, next),
    );
    for (let first = PRODUCTS; first < MANY_PRODUCTS; first += PRODUCTS)
      await createProducts(client, first, first + PRODUCTS);
    const listings = [few, await listProducts(cluster, client, MANY_PRODUCTS)];
    return { ...measured, listings, disagreement: disagreement((await changesOf(client)) - before, measured.outcome) };
  } finally {
    client.close();
  }
}
