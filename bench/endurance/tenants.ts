import { join } from "node:path";
import type { LocalCluster } from "../../src/tools/cli/launcher/launcher.js";
import { getNext } from "../drivers/grpc-frame.js";
import { runHttp2Load } from "../drivers/http2-load.js";
import type { GrpcCall } from "../drivers/load.js";
import { createAll, IN_FLIGHT } from "../load/many-sequences.js";
import { measureFootprint } from "./footprint.js";
import { median } from "./pauses.js";
import { agreedLeader, change, getJson } from "./rest-calls.js";
import type { Findings, Scenario } from "./scenario.js";

const FEW = 10;
const SAMPLES = 41;
const MEBIBYTE = 1_048_576;

async function medianMs(call: (sample: number) => Promise<unknown>): Promise<string> {
  const times: number[] = [];
  for (let sample = 0; sample < SAMPLES; sample++) {
    const started = performance.now();
    await call(sample);
    times.push(performance.now() - started);
  }
  return median(times).toFixed(1);
}

/** Grows the cluster to this many tenants, and measures it. @returns a row of the table */
async function measure(cluster: LocalCluster, dataDir: string, tenants: number, seconds: number, faults: string[]) {
  const leader = await agreedLeader(cluster);
  const [host = "", port] = cluster.grpc(leader).split(":");
  const at = { host, port: Number(port) };
  const calls = Array.from({ length: tenants }, (_, index) => getNext(`org_${index}:BILL`));
  await createAll(at, calls);
  const anyCall = (): GrpcCall => calls[Math.floor(Math.random() * tenants)] as GrpcCall;
  const plan = { ...at, prefix: "", inFlight: IN_FLIGHT, seconds };
  await runHttp2Load(plan, anyCall);
  const load = await runHttp2Load(plan, anyCall);
  if (load.failed > 0) faults.push(`${load.failed} draws failed with ${tenants} tenants`);

  const api = `${cluster.rest(leader)}/api/v1`;
  const newTenant = (sample: number) => `new${tenants}-${sample}`;
  const drawMs = await medianMs(async (sample) => {
    const { counter } = await change<{ counter: number }>("POST", `${api}/next`, {
      prefix: `${newTenant(sample)}:BILL`,
    });
    if (counter !== 1) faults.push(`${newTenant(sample)} started at ${counter}`);
  });
  const defineMs = await medianMs((sample) =>
    change("POST", `${api}/sequences/${newTenant(sample)}:OWN`, { padding_length: 4 }),
  );
  const listMs = await medianMs(async (sample) => {
    const { sequences } = await getJson<{ sequences: unknown[] }>(`${api}/sequences?prefix=${newTenant(sample)}:*`);
    if (sequences.length !== 2) faults.push(`${newTenant(sample)} has ${sequences.length} sequences instead of 2`);
  });
  const { ownBytes, stateBytes } = await measureFootprint(cluster, leader, dataDir);

  await cluster.kill(leader);
  const started = performance.now();
  await cluster.restart(leader);
  const figures = [
    load.acknowledged / load.seconds,
    ownBytes / MEBIBYTE,
    stateBytes / MEBIBYTE,
    performance.now() - started,
  ];
  return [tenants, drawMs, defineMs, listMs, ...figures.map((figure) => figure.toFixed(0))];
}

export const tenants: Scenario = {
  name: "tenants",
  about: "a cluster grows from ten tenants to 100 000: the cost of one tenant, the rate of draws, memory and a restart",
  defaults: { count: 100_000, seconds: 10 },
  tls: "never",
  async run({ parameters: { count, seconds }, folder, cluster: startCluster, say }): Promise<Findings> {
    const dataDir = join(folder, "data");
    const cluster = await startCluster({ nodes: 3, dataDir });
    const definition = { format_template: "{PREFIX}{YYYY}-{SEQ:4}", reset_rule: "yearly", time_zone: "Europe/Berlin" };
    await change("POST", `${cluster.rest(1)}/api/v1/sequences/BILL`, {
      ...definition,
      per_tenant: true,
      tenant_required: false,
    });
    const faults: string[] = [];
    const rows: (string | number)[][] = [];
    for (const size of [FEW, count]) {
      say(`${size} tenants`);
      rows.push(await measure(cluster, dataDir, size, seconds, faults));
    }
    const title = `${IN_FLIGHT} callers draw for random tenants over gRPC; single calls are medians of ${SAMPLES}`;
    const head = [
      "tenants",
      "first draw ms",
      "define ms",
      "list ms",
      "draws/s",
      "memory MiB",
      "state MiB",
      "restart ms",
    ];
    return { tables: [{ title, head, rows }], faults, misses: [] };
  },
};
