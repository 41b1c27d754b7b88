import { connect, type Socket } from "node:net";
import { setTimeout as pause } from "node:timers/promises";
import type { LocalCluster } from "../../src/tools/cli/launcher/launcher.js";
import { streamLoad } from "../drivers/stream-load.js";
import { pidsOf } from "../lib/measured-cluster.js";
import { readMetrics } from "../lib/metrics.js";
import { processorSeconds } from "../lib/processor-time.js";
import { measureDigest, movableClocks } from "./digest.js";
import { fillWithDocuments } from "./documents.js";
import { measureFootprint } from "./footprint.js";
import { largest } from "./pauses.js";
import { agreedLeader, change } from "./rest-calls.js";
import { ADMIN_KEY } from "./run-scenario.js";
import { compareStates } from "./same-state.js";
import type { Findings, Scenario, ScenarioContext, Table } from "./scenario.js";

/** The API key that the stock API accepts when no client keys are configured. */
const STOCK_KEY = "demo";
const LISTS = 6;
const UPDATES_PER_LIST = 10_000;
/** The products in each list. */
const PRODUCTS = 100;
const BATCH = 1_000_000;
const READERS = 200;
/** The most memory that 200 stalled readers may cost a node. */
const READERS_BYTES_MAX = 256 * 1_048_576;
const WAIT_MAX_MS = 300;
const PROBE_EVERY_MS = 20;

const DRAW = {
  method: "POST",
  headers: { "content-type": "application/json" },
  body: JSON.stringify({ prefix: "PROBE" }),
} as const;

/** Keeps drawing and calling /livez at every node while `work` runs. @returns the longest latency of each, in ms */
async function longestWaits(cluster: LocalCluster, work: () => Promise<unknown>) {
  let isOver = false;
  const waits = { draw: 0, livez: 0 };
  const probe = async (name: keyof typeof waits, url: string, call: RequestInit) => {
    while (!isOver) {
      const begun = performance.now();
      const response = await fetch(url, call);
      await response.arrayBuffer();
      if (!response.ok) throw new Error(`${url} answered ${response.status}`);
      waits[name] = Math.max(waits[name], performance.now() - begun);
      await pause(PROBE_EVERY_MS);
    }
  };
  const probes = cluster.ids.flatMap((id) => [
    probe("draw", `${cluster.rest(id)}/api/v1/next`, DRAW),
    probe("livez", `${cluster.rest(id)}/livez`, {}),
  ]);
  const probing = Promise.all(probes);
  try {
    await Promise.race([work(), probing]);
  } finally {
    isOver = true;
  }
  await probing;
  return waits;
}

async function termOf(cluster: LocalCluster): Promise<number> {
  const metrics = await readMetrics(cluster.rest(await agreedLeader(cluster)));
  return metrics.get("raft_term") ?? Number.NaN;
}

interface ChangedStock {
  readonly results: readonly { readonly applied: boolean }[];
}

/**
 * @param origin of the stock port
 * @returns how many of the updates were not carried out: the call's time may be up before the end of a list
 */
async function changeStock(origin: string): Promise<number> {
  // Each list has its own products, because another list's changes would outdate its versions.
  const productId = (list: number, place: number) => `SKU-${list}-${place % PRODUCTS}`;
  const products = Array.from({ length: LISTS * PRODUCTS }, (_, place) => ({
    productId: productId(Math.floor(place / PRODUCTS), place),
    name: "Lamp",
    available: 1_000_000,
    price: 1,
  }));
  await change("POST", `${origin}/v1/admin/products/create`, { products });
  const lists = Array.from({ length: LISTS }, (_, list) => {
    const updates = Array.from({ length: UPDATES_PER_LIST }, (_, place) => ({
      productId: productId(list, place),
      delta: -1,
      idempotencyKey: `${list}-${place}`,
      version: 1 + Math.floor(place / PRODUCTS),
    }));
    const body = { storeId: "s1", updates };
    return change<ChangedStock>("POST", `${origin}/v1/inventory/updates`, body, STOCK_KEY);
  });
  const results = (await Promise.all(lists)).flatMap((list) => list.results);
  return results.filter(({ applied }) => !applied).length;
}

async function largeCalls(cluster: LocalCluster, stock: string): Promise<Table["rows"]> {
  const drawBatch = async () => {
    await change("POST", `${cluster.rest(1)}/api/v1/batch`, { prefix: "BATCH", count: BATCH, expand: false });
    return 0;
  };
  const calls = [
    [`${LISTS} lists of ${UPDATES_PER_LIST} stock updates at once`, () => changeStock(stock)],
    [`a batch of ${BATCH} numbers`, drawBatch],
  ] as const;
  const rows: (string | number)[][] = [];
  for (const [name, call] of calls) {
    const term = await termOf(cluster);
    let undone = 0;
    const { draw, livez } = await longestWaits(cluster, async () => {
      undone = await call();
    });
    rows.push([name, Math.round(draw), Math.round(livez), (await termOf(cluster)) - term, undone]);
  }
  return rows;
}

/** The CPU time that each node uses while the cluster is idle, in ms per second. */
async function idleMs(cluster: LocalCluster, seconds: number): Promise<readonly number[]> {
  await pause(2000);
  const begun = performance.now();
  const before = pidsOf(cluster).map((pid) => processorSeconds([pid]));
  await pause(seconds * 1000);
  const took = (performance.now() - begun) / 1000;
  return pidsOf(cluster).map((pid, place) => ((processorSeconds([pid]) - (before[place] ?? 0)) / took) * 1000);
}

/** Asks for an export and never reads it. */
function stalledReader(origin: string, prefix: string): Socket {
  const { hostname, port, host } = new URL(origin);
  const socket = connect(Number(port), hostname);
  socket.on("error", () => socket.destroy());
  socket.write(`GET /api/v1/export/${prefix} HTTP/1.1\r\nHost: ${host}\r\nX-API-Key: ${ADMIN_KEY}\r\n\r\n`);
  return socket.pause();
}

/** How many bytes the memory of node 1 grows by while many clients request an export and never read it. */
async function memoryHeldByReaders(cluster: LocalCluster, dataDir: string, prefix: string): Promise<number> {
  const own = async () => (await measureFootprint(cluster, 1, dataDir)).ownBytes;
  const before = await own();
  const sockets = Array.from({ length: READERS }, () => stalledReader(cluster.rest(1), prefix));
  const samples: number[] = [];
  for (let sample = 0; sample < 20; sample++) {
    await pause(500);
    samples.push(await own());
  }
  for (const socket of sockets) socket.destroy();
  return Math.max(0, largest(samples) - before);
}

async function manyDocuments(context: ScenarioContext): Promise<Findings> {
  const { env, moveClocks } = await movableClocks(context.folder);
  const cluster = await context.cluster({ nodes: 3, env });
  const filled = await fillWithDocuments(cluster, context.parameters.draws, context.say);
  context.say("a digest of all rows ...");
  const digest = await measureDigest(context, cluster, moveClocks);
  await cluster.stop();
  return {
    tables: [...filled.tables, ...digest.tables],
    faults: [...filled.faults, ...digest.faults],
    misses: [...filled.misses, ...digest.misses],
  };
}

export const scale: Scenario = {
  name: "scale",
  about: "millions of documents, large calls, an idle cluster, and readers that stopped reading",
  defaults: { draws: 3_000_000, seconds: 10 },
  tls: "never",
  async run(context): Promise<Findings> {
    const { parameters, say, folder, ports, cluster: startCluster } = context;
    const { seconds } = parameters;
    const stockPort = (await ports(1))(1).rest;
    const env = (id: number) => (id === 1 ? { INVENTORY_PORT: String(stockPort) } : {});
    const cluster = await startCluster({ nodes: 3, env, dataDir: folder });
    const idle = await idleMs(cluster, seconds);
    say("large calls ...");
    const calls = await largeCalls(cluster, `http://127.0.0.1:${stockPort}`);
    const [host = "", port] = cluster.grpc(await agreedLeader(cluster)).split(":");
    await streamLoad.run({ host, port: Number(port), prefix: "EXPORTED", inFlight: 64, seconds });
    const held = await memoryHeldByReaders(cluster, folder, "EXPORTED");
    const states = await compareStates(cluster);
    await cluster.stop();
    const documents = await manyDocuments(context);
    const misses = calls
      .filter(([, draw, livez]) => Math.max(Number(draw), Number(livez)) > WAIT_MAX_MS)
      .map(([name]) => `during ${name}, a call waited longer than ${WAIT_MAX_MS} ms`);
    const elections = calls.filter(([, , , terms]) => Number(terms) > 0).map(([name]) => `${name}: an election`);
    const cutOff = calls
      .filter(([, , , , undone]) => Number(undone) > 0)
      .map(([name, , , , undone]) => `${name}: ${undone} not carried out before the call's time was up`);
    return {
      tables: [
        ...documents.tables,
        {
          title: "longest waits, ms",
          head: ["meanwhile", "a draw", "/livez", "elections", "left undone"],
          rows: calls,
        },
        {
          title: "idle nodes and stalled readers",
          head: ["", "figure"],
          rows: [
            ["processor time of an idle node, ms a second", idle.map((ms) => ms.toFixed(0)).join(", ")],
            [`memory that ${READERS} exports take which nobody reads, MB`, (held / 1e6).toFixed(0)],
          ],
        },
      ],
      faults: [
        ...documents.faults,
        ...states.faults,
        ...(held > READERS_BYTES_MAX ? [`readers that stopped reading hold ${(held / 1e6).toFixed(0)} MB`] : []),
      ],
      misses: [...documents.misses, ...misses, ...elections, ...cutOff],
    };
  },
};
