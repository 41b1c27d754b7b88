import { randomUUID } from "node:crypto";
import { Agent } from "node:http";
import { setTimeout as pause } from "node:timers/promises";
import type { LocalCluster } from "../../src/tools/cli/launcher/launcher.js";
import { LocalStores } from "../../src/tools/cli/launcher/stores.js";
import { httpCall } from "../chaos/http-call.js";
import { agreedLeader, until } from "./rest-calls.js";
import { ADMIN_KEY } from "./run-scenario.js";
import type { Findings, Scenario, ScenarioContext } from "./scenario.js";

const HOST = "127.0.0.1";
const PRODUCT = "SKU-001";
const DELIVERED = 1_000_000;
const SHARE = 1000;
const SALES_BETWEEN = 20;
const CALL_MS = 15_000;
const FOUNDERS = 3;
/** A refused customer tries again after this long. */
const LOOK_AGAIN_MS = 50;

interface Body {
  readonly applied?: boolean;
  readonly newVersion?: number;
  readonly errorType?: string;
}

/** Refusals that say for certain that nothing was sold. */
const CERTAIN: ReadonlySet<string | undefined> = new Set(["version_conflict", "insufficient_inventory"]);

/** The customers of one store. Each buys one piece at a time, and retries a sale until it is accepted or rejected. */
class Buyers {
  readonly #url: URL;
  readonly #agent = new Agent({ keepAlive: true });
  readonly #running: readonly Promise<void>[];
  #isStopping = false;
  sold = 0;

  constructor(port: number, count: number) {
    this.#url = new URL(`http://${HOST}:${port}/v1/store/inventory/updates`);
    this.#running = Array.from({ length: count }, () => this.#buy());
  }

  async #buy(): Promise<void> {
    let version = 1;
    while (!this.#isStopping) {
      const answer = await this.#decided({ productId: PRODUCT, delta: -1, version, idempotencyKey: randomUUID() });
      version = answer.newVersion ?? version;
      if (answer.applied === true) this.sold += 1;
      else if (answer.errorType !== "version_conflict") await pause(LOOK_AGAIN_MS);
    }
  }

  async #decided(sale: object): Promise<Body> {
    for (;;) {
      const headers = { "x-api-key": "demo" };
      const call = await httpCall({ url: this.#url, agent: this.#agent, body: sale, headers, timeoutMs: CALL_MS });
      const body = call.kind === "answered" ? (call.body as Body) : {};
      if (body.applied === true || CERTAIN.has(body.errorType)) return body;
      await pause(LOOK_AGAIN_MS);
    }
  }

  async stop(): Promise<void> {
    this.#isStopping = true;
    await Promise.all(this.#running);
    this.#agent.destroy();
  }
}

interface Town {
  readonly cluster: LocalCluster;
  readonly stores: LocalStores;
  readonly buyers: readonly Buyers[];
  /** Calls the central stock API, at node 1. */
  call(method: string, path: string, body?: object): Promise<object>;
  /** The synchronization status of store number `place`. */
  standing(place: number): Promise<{ readonly lastSyncSuccess: boolean; readonly unsettledSales: number }>;
}

async function callAt(port: number, method: string, path: string, body?: object): Promise<object> {
  const response = await fetch(`http://${HOST}:${port}${path}`, {
    method,
    headers: { "x-api-key": path.includes("/admin/") ? ADMIN_KEY : "demo" },
    signal: AbortSignal.timeout(CALL_MS),
    ...(body === undefined ? {} : { body: JSON.stringify(body) }),
  });
  const text = await response.text();
  if (!response.ok) throw new Error(`${method} ${path} answered ${response.status}: ${text}`);
  return JSON.parse(text) as object;
}

/** Starts three nodes and the stores, with the same number of customers at each store. */
async function found({ parameters, folder, ports: ask, cluster: startCluster, say }: ScenarioContext): Promise<Town> {
  const { count, clients } = parameters;
  // The ports are those of the three voters, then of each store's node, each store's API, and the central stock API.
  const ports = await ask(FOUNDERS + 2 * count + 1);
  const portsOf = (place: number) => {
    const { rest: store, grpc: page } = ports(FOUNDERS + count + place);
    return { ...ports(FOUNDERS + place), store, page };
  };
  const centre = ports(FOUNDERS + 2 * count + 1).rest;
  const cluster = await startCluster({
    nodes: FOUNDERS,
    ports,
    env: (id) => (id === 1 ? { INVENTORY_PORT: String(centre) } : {}),
  });
  const stores = new LocalStores({
    count,
    dataDir: folder,
    ports: portsOf,
    restarts: true,
    say,
    env: { LOG_LEVEL: "info" },
    contacts: () => cluster.ids.map((id) => `${HOST}:${ports(id).peer}`),
  });
  await stores.start();
  const call = (method: string, path: string, body?: object) => callAt(centre, method, path, body);
  const products = [{ productId: PRODUCT, name: "Lamp", available: DELIVERED, price: 1 }];
  await until("there is stock", () =>
    call("POST", "/v1/admin/products/create", { products }).then(
      () => true,
      () => false,
    ),
  );
  const allotments = Array.from({ length: count }, (_, place) => ({
    storeId: `s${place + 1}`,
    productId: PRODUCT,
    quantity: SHARE,
  }));
  await call("PUT", "/v1/admin/allotments/set", { allotments });
  const buyers = allotments.map((_, place) => new Buyers(portsOf(place + 1).store, Math.ceil(clients / count)));
  return {
    cluster,
    stores,
    buyers,
    call,
    standing: (place) => callAt(portsOf(place).store, "GET", "/v1/store/sync/status") as ReturnType<Town["standing"]>,
  };
}

function soldBy(buyers: readonly Buyers[]): number {
  return buyers.reduce((sum, { sold }) => sum + sold, 0);
}

async function moreSales({ buyers }: Town): Promise<void> {
  const before = soldBy(buyers);
  await until("sales go on", () => soldBy(buyers) >= before + SALES_BETWEEN);
}

/** @returns how many were sold while no store could reach a majority */
async function disturb(town: Town, say: (text: string) => void): Promise<number> {
  const { cluster, stores, buyers } = town;
  const places = buyers.map((_, place) => place + 1);
  const leader = await agreedLeader(cluster);
  await cluster.kill(leader, "SIGKILL");
  stores.kill(1);
  await moreSales(town);
  const isBack = () =>
    town.standing(1).then(
      ({ lastSyncSuccess }) => lastSyncSuccess,
      () => false,
    );
  await Promise.all([cluster.restart(leader), until("store s1 is back", isBack)]);
  say(`node ${leader}, which led, and store s1 were killed and are back`);
  const most = cluster.ids.slice(1);
  await Promise.all(most.map((id) => cluster.kill(id, "SIGKILL")));
  const isCutOff = async (place: number) => !(await town.standing(place)).lastSyncSuccess;
  await until("stores notice", async () => (await Promise.all(places.map(isCutOff))).every(Boolean));
  const before = soldBy(buyers);
  await moreSales(town);
  const soldAlone = soldBy(buyers) - before;
  await Promise.all(most.map((id) => cluster.restart(id)));
  await moreSales(town);
  say(`nodes ${most.join(" and ")} were killed and are back; stores sold ${soldAlone} meanwhile`);
  return soldAlone;
}

export const stores: Scenario = {
  name: "stores",
  tls: "never",
  about:
    "stores and their customers sell one product while nodes are killed: what was sold and what is left was delivered",
  defaults: { clients: 64, count: 4, rounds: 5 },
  async run(context): Promise<Findings> {
    const { parameters, say } = context;
    const town = await found(context);
    const { buyers, call } = town;
    try {
      const began = performance.now();
      let soldAlone = 0;
      for (let round = 0; round < parameters.rounds; round++) soldAlone += await disturb(town, say);
      await Promise.all(buyers.map((each) => each.stop()));
      const seconds = (performance.now() - began) / 1000;
      for (let place = 1; place <= parameters.count; place++) {
        await until(`store s${place} settles`, async () => {
          const { lastSyncSuccess, unsettledSales } = await town.standing(place);
          return lastSyncSuccess && unsettledSales === 0;
        });
      }
      const product = (await call("GET", `/v1/inventory/${PRODUCT}`)) as { available: number; setAside?: number };
      const [sold, left] = [soldBy(buyers), product.available + (product.setAside ?? 0)];
      return {
        tables: [
          {
            title: `${parameters.count} stores, ${parameters.clients} customers, ${parameters.rounds} rounds`,
            head: ["delivered", "sold", "left", "sold while cut off", "sold per second"],
            rows: [[DELIVERED, sold, left, soldAlone, (sold / seconds).toFixed(0)]],
          },
        ],
        faults: sold + left === DELIVERED ? [] : [`${sold} sold and ${left} left are not ${DELIVERED}`],
        misses: [],
      };
    } finally {
      await town.stores.stop();
    }
  },
};
