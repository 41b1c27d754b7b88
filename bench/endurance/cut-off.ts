import { type ChildProcess, execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { closeSync, openSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { foreignEnvironment, nodeCommand } from "../../src/tools/cli/launcher/node-process.js";
import { until } from "./rest-calls.js";
import { ADMIN_KEY } from "./run-scenario.js";
import type { Findings, Scenario, ScenarioContext } from "./scenario.js";

/** The store has one link to the cluster and another for its customers. */
const CLUSTER = { name: "folio-c", here: "10.99.1.1", there: "10.99.1.2" } as const;
const CUSTOMERS = { name: "folio-s", here: "10.99.2.1", there: "10.99.2.2" } as const;
/** The links are in the scenario's own network namespaces, which nothing else reaches. */
const PRIVATE_NETWORK = { HOST: "0.0.0.0", ALLOW_PLAIN_PEERS: "true", ALLOW_ANONYMOUS: "true" };
const PRODUCT = "SKU-001";
const DELIVERED = 100;
const SHARE = 20;
const FOUNDERS = 3;
const CALL_MS = 15_000;

function ip(...parameters: string[]): void {
  execFileSync("ip", parameters, { stdio: ["ignore", "ignore", "pipe"] });
}

/** Creates the store's network namespace and its two links. @returns the process that holds the namespace */
async function createLinks(): Promise<ChildProcess> {
  ip("link", "set", "lo", "up");
  const holder = spawn("unshare", ["--net", "sleep", "infinity"], { stdio: "ignore" });
  await once(holder, "spawn");
  const inside = [`--net=/proc/${holder.pid}/ns/net`, "ip"];
  const own = execFileSync("readlink", ["/proc/self/ns/net"], { encoding: "utf8" });
  await until("the store has a network", () => {
    return execFileSync("readlink", [`/proc/${holder.pid}/ns/net`], { encoding: "utf8" }) !== own;
  });
  for (const { name, here, there } of [CLUSTER, CUSTOMERS]) {
    ip("link", "add", "name", name, "type", "veth", "peer", "name", `${name}1`);
    ip("link", "set", `${name}1`, "netns", String(holder.pid));
    ip("address", "add", `${here}/24`, "dev", name);
    ip("link", "set", name, "up");
    execFileSync("nsenter", [...inside, "address", "add", `${there}/24`, "dev", `${name}1`]);
    execFileSync("nsenter", [...inside, "link", "set", `${name}1`, "up"]);
  }
  execFileSync("nsenter", [...inside, "link", "set", "lo", "up"]);
  return holder;
}

async function call<Body>(url: string, method = "GET", body?: object): Promise<Body> {
  const response = await fetch(url, {
    method,
    headers: { "x-api-key": url.includes("/admin/") ? ADMIN_KEY : "demo" },
    signal: AbortSignal.timeout(CALL_MS),
    ...(body === undefined ? {} : { body: JSON.stringify(body) }),
  });
  return (await response.json()) as Body;
}

interface Place {
  readonly centre: string;
  readonly store: string;
  stop(): Promise<void>;
}

async function found({ cluster, ports: ask, folder }: ScenarioContext): Promise<Place> {
  const holder = await createLinks();
  const ports = await ask(FOUNDERS + 2);
  const { rest: stockPort } = ports(FOUNDERS + 1);
  const { rest, grpc, peer } = ports(FOUNDERS + 2);
  const founders = [1, 2, 3].map((id) => `${id}=${CLUSTER.here}:${ports(id).peer}`);
  await cluster({
    nodes: FOUNDERS,
    ports,
    env: (id) => ({
      ...PRIVATE_NETWORK,
      PEERS: founders.join(","),
      ...(id === 1 ? { INVENTORY_PORT: String(stockPort) } : {}),
    }),
  });
  const log = openSync(join(folder, "store-s1.log"), "a");
  const enter = [`--net=/proc/${holder.pid}/ns/net`, process.execPath, ...nodeCommand()];
  const store = spawn("nsenter", enter, {
    stdio: ["ignore", log, log],
    env: {
      ...foreignEnvironment(),
      NODE_ID: "auto",
      VOTER: "false",
      ...PRIVATE_NETWORK,
      ADVERTISE_ADDRESS: CLUSTER.there,
      PORT: "8080",
      GRPC_PORT: String(grpc),
      PEER_PORT: String(peer),
      STORE_ID: "s1",
      STORE_PORT: String(rest),
      JOIN: founders.map((founder) => founder.slice(2)).join(","),
      DATA_DIR: join(folder, "store-s1"),
    },
  });
  closeSync(log);
  return {
    centre: `http://127.0.0.1:${stockPort}/v1`,
    store: `http://${CUSTOMERS.there}:${rest}/v1/store`,
    stop: async () => {
      store.kill("SIGTERM");
      if (store.exitCode === null) await once(store, "exit");
      // The links disappear with their namespace.
      holder.kill("SIGKILL");
      await once(holder, "exit");
    },
  };
}

interface Product {
  readonly available: number;
  readonly setAside?: number;
  readonly version: number;
}

interface Standing {
  readonly lastSyncSuccess: boolean;
  readonly ageSeconds: number;
  readonly unsettledSales: number;
}

export const cutOff: Scenario = {
  name: "cut-off",
  tls: "never",
  about: "a store whose line to all others is down for a while sells its share, and settles when it is up again",
  defaults: { seconds: 60 },
  hasOwnNetwork: true,
  async run(context): Promise<Findings> {
    const { parameters, say } = context;
    const place = await found(context);
    const { centre, store } = place;
    try {
      const isDone = (work: Promise<unknown>) => work.then(() => true).catch(() => false);
      const products = [{ productId: PRODUCT, name: "Lamp", available: DELIVERED, price: 1 }];
      const allotments = [{ storeId: "s1", productId: PRODUCT, quantity: SHARE }];
      await until("there is stock", async () => {
        await isDone(call(`${centre}/admin/products/create`, "POST", { products }));
        await isDone(call(`${centre}/admin/allotments/set`, "PUT", { allotments }));
        const { setAside } = await call<Product>(`${centre}/inventory/${PRODUCT}`);
        return setAside === SHARE;
      });
      const standing = () => call<Standing>(`${store}/sync/status`);
      const product = () => call<Product>(`${store}/inventory/${PRODUCT}`);
      await until("the store has it", async () => (await isDone(standing())) && (await product()).setAside === SHARE);

      ip("link", "set", CLUSTER.name, "down");
      await until("the store notices", async () => !(await standing()).lastSyncSuccess);
      say("the store is cut off");
      const began = performance.now();
      let sold = 0;
      for (let turn = 0; turn < SHARE + 5; turn++) {
        const { version } = await product();
        const sale = { productId: PRODUCT, delta: -1, version, idempotencyKey: `sale ${turn}` };
        const { applied } = await call<{ readonly applied?: boolean }>(`${store}/inventory/updates`, "POST", sale);
        if (applied === true) sold += 1;
      }
      await pause(Math.max(0, parameters.seconds * 1000 - (performance.now() - began)));
      const { ageSeconds, unsettledSales } = await standing();
      ip("link", "set", CLUSTER.name, "up");
      const mended = performance.now();
      await until("the store settles", async () => {
        const { lastSyncSuccess, unsettledSales: open } = await standing();
        return lastSyncSuccess && open === 0;
      });
      const settledMs = performance.now() - mended;
      const { available, setAside = 0 } = await call<Product>(`${centre}/inventory/${PRODUCT}`);
      const faults = [
        ...(sold === SHARE && unsettledSales === SHARE ? [] : [`${sold} of a share of ${SHARE} were sold`]),
        ...(sold + available + setAside === DELIVERED
          ? []
          : [`${sold} sold, ${available} available and ${setAside} set aside are not ${DELIVERED}`]),
      ];
      const head = ["delivered", "share", "sold while cut off", "left", "age told s", "settled after ms"];
      const row = [DELIVERED, SHARE, sold, available + setAside, ageSeconds, settledMs.toFixed(0)];
      return { tables: [{ title: `cut off for ${parameters.seconds} s`, head, rows: [row] }], faults, misses: [] };
    } finally {
      await place.stop();
    }
  },
};
