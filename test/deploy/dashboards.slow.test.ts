import { readdir, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { Registry } from "prom-client";
import t, { type Test } from "tap";
import { stringify } from "yaml";
import { registerCertificateGauge } from "../../src/server/node/telemetry/metrics/scraped.js";
import { buildMetricsApp } from "../../src/shop/api/inventory/base-app.js";
import { StockMetrics } from "../../src/shop/api/inventory/stock-metrics.js";
import { ADMIN_KEY, agreedLeader, inProcessCluster, WITH_SAMPLES } from "../cluster/harness/real-cluster.js";
import { fetch, sourceOf, until, WAIT_MS } from "../cluster/harness/wait.js";
import { create, startStockServer } from "../shop/api/inventory/stock-edge.js";
import { openClient } from "../support/client.js";
import { temporaryFolder } from "../support/temporary-folder.js";
import { MONITORING, noPrometheus, type Prometheus, promtool, startPrometheus } from "./monitoring/prometheus.js";

interface Dashboard {
  readonly title: string;
  readonly panels: readonly { readonly title: string; readonly targets: readonly { readonly expr: string }[] }[];
}

/** Values for the variables that Grafana derives from the time range, and from targets without labels. */
const VARIABLES: readonly (readonly [string, string])[] = [
  ["$__rate_interval", "10s"],
  ["$__range", "1m"],
  ["$cluster", ""],
  ["$namespace", ""],
];

async function dashboards(): Promise<readonly Dashboard[]> {
  const folder = join(MONITORING, "dashboards");
  const files = await readdir(folder);
  return Promise.all(files.map(async (file) => JSON.parse(await readFile(join(folder, file), "utf8")) as Dashboard));
}

function queriesOf(all: readonly Dashboard[]): readonly { readonly name: string; readonly expression: string }[] {
  return all.flatMap(({ title, panels }) =>
    panels.flatMap((panel) =>
      panel.targets.map(({ expr }) => ({
        name: `${title}, ${panel.title}`,
        expression: VARIABLES.reduce((text, [variable, value]) => text.replaceAll(variable, value), expr),
      })),
    ),
  );
}

/** The alert rules without their waiting times. */
async function impatientRules(t: Test): Promise<string> {
  const rules = await readFile(join(MONITORING, "alerts.yml"), "utf8");
  const file = join(temporaryFolder(t), "alerts.yml");
  await writeFile(file, rules.replace(/\bfor: \w+/g, "for: 1s"));
  return file;
}

/** Starts the shop's stock API. Prometheus scrapes its metrics at `target`, and `use` makes calls that they count. */
async function measuredStock(t: Test): Promise<{ readonly target: string; use(): Promise<void> }> {
  const registry = new Registry();
  // The test's nodes have no TLS, so the gauge gets a sample value.
  registerCertificateGauge(registry, () => [{ to: "peers", expiresAt: Date.now() + 365 * 86_400_000 }]);
  const edge = await startStockServer(t, { metrics: new StockMetrics(registry) });
  const app = buildMetricsApp(registry, undefined, undefined);
  t.teardown(() => app.close());
  const target = `127.0.0.1:${await app.listenAt("127.0.0.1", 0)}`;
  return {
    target,
    use: async () => {
      await create(edge, ["A", 9]);
      await edge.call("GET", "/v1/inventory/A");
      await edge.call("GET", "/v1/inventory/B");
      await edge.call("GET", "/v1/inventory/events?offset=0");
      const updates = [{ productId: "A", delta: 0, version: 1, idempotencyKey: "a" }];
      await edge.call("POST", "/v1/inventory/updates", { storeId: "s1", updates });
    },
  };
}

/**
 * One time series for each usage panel. Most labels come from requests, so such a series doesn't start at 0: it first
 * appears with the value of its first event, which the panel must still count.
 */
const FIRST_VALUES: readonly string[] = [
  'sequential_ids_generated_total{job="folio",status="success",prefix="INV"}',
  'numbers_drawn_by_site_total{job="folio",site="Lyon",partition=""}',
  'numbers_drawn_by_person_total{job="folio",person="anna"}',
  'requests_refused_total{job="folio",edge="rest",reason="CONFLICT"}',
  'http_requests_total{job="folio",method="POST",status="200",route="/api/v1/reset"}',
];

t.test("the usage dashboard shows an event even if it has occurred only once", { skip: noPrometheus }, async (t) => {
  const found = (await dashboards()).filter(({ title }) => title === "Folio: usage");
  const panels = queriesOf(found);
  t.equal(panels.length, FIRST_VALUES.length);
  const folder = temporaryFolder(t);
  for (const [place, { name, expression }] of panels.entries()) {
    const file = join(folder, `${place}.yml`);
    // The series is absent for 30 minutes, and then has the value 3 for 30 minutes.
    const input_series = [{ series: FIRST_VALUES[place], values: "_x30 3x30" }];
    const shown = { expr: `sum(${expression.replaceAll("1m", "40m")})`, exp_samples: [{ labels: "{}", value: 3 }] };
    const tests = [{ interval: "1m", input_series, promql_expr_test: [{ ...shown, eval_time: "60m" }] }];
    await writeFile(file, stringify({ tests }));
    await t.resolves(promtool("test", "rules", file), name);
  }
});

t.test(
  "the last day includes first batches, reservations and orders, but no other cluster",
  { skip: noPrometheus },
  async (t) => {
    const panel = queriesOf(await dashboards()).find(({ name }) => name.endsWith("Numbers in the last day"));
    const labels = 'job="folio",status="success",prefix="INV"';
    const input_series = Object.entries({
      [`sequential_ids_generated_total{${labels}}`]: 500,
      [`indirect_numbers_total{${labels},source="reservation"}`]: 20,
      [`indirect_numbers_total{${labels},source="transaction"}`]: 3,
      [`sequential_ids_generated_total{${labels},namespace="staging"}`]: 7000,
    }).map(([series, value]) => ({ series, values: `_x30 ${value}x30` }));
    const shown = { expr: panel?.expression, eval_time: "60m", exp_samples: [{ labels: "{}", value: 523 }] };
    const file = join(temporaryFolder(t), "day.yml");
    await writeFile(file, stringify({ tests: [{ interval: "1m", input_series, promql_expr_test: [shown] }] }));
    await t.resolves(promtool("test", "rules", file));
  },
);

t.test("every panel selects only the chosen cluster", async (t) => {
  const isMixed = (selector: string) => !selector.includes('cluster="",namespace=""');
  const mixed = queriesOf(await dashboards()).filter(
    ({ expression }) => expression.match(/{.*?}/g)?.some(isMixed) ?? true,
  );
  t.same(mixed, []);
});

/** Leaves out FolioDrawsSlow, which would judge this machine's speed. alerts.slow.test.ts gives it written samples. */
async function firing(prometheus: Prometheus): Promise<readonly string[]> {
  const alerts = await prometheus.query('count by (alertname) (ALERTS{alertstate="firing"})');
  return alerts.map(({ metric }) => metric["alertname"] ?? "").filter((name) => name !== "FolioDrawsSlow");
}

/** Waits for the alerts to settle, since without waiting times a single late scrape makes a node look down. */
async function untilFiring(prometheus: Prometheus, holds: (alerts: readonly string[]) => boolean): Promise<void> {
  let alerts: readonly string[] = [];
  const check = async () => {
    alerts = await firing(prometheus);
    return holds(alerts);
  };
  await until(check, { what: () => `${sourceOf(holds)}; firing: ${alerts.join(", ") || "none"}` });
}

t.test("every panel has data, and alerts fire when nodes are down", { skip: noPrometheus }, async (t) => {
  const cluster = await inProcessCluster(t, { env: WITH_SAMPLES });
  const stock = await measuredStock(t);
  const targets = [...cluster.ids.map((id) => new URL(cluster.rest(id)).host), stock.target];
  const prometheus = await startPrometheus(t, { targets, rules: await impatientRules(t) });
  const folio = openClient(t, { addresses: cluster.ids.map((id) => cluster.grpc(id)) });
  const post = (path: string, body: object) =>
    fetch(`${cluster.rest(1)}/api/v1/${path}`, {
      method: "POST",
      headers: { "content-type": "application/json", "x-api-key": ADMIN_KEY },
      body: JSON.stringify(body),
    });
  /** Causes at least one sample of every metric. */
  const use = async (): Promise<void> => {
    await folio.next("INV", { site: "Lyon", generatedBy: "anna" });
    await post("next", { prefix: "INV", document_ref: "order-1" });
    await post("next", { prefix: "no prefix" });
    await post("config/INV", { description: "invoices" });
    await post("cluster/backups", { index: 1, bytes: 1 });
    await stock.use();
  };

  const unseen = new Map(queriesOf(await dashboards()).map(({ name, expression }) => [name, expression]));
  t.ok(unseen.size > 30, `${unseen.size} panels`);
  for (const giveUpAt = Date.now() + WAIT_MS; unseen.size > 0 && Date.now() < giveUpAt; ) {
    await use();
    for (const [name, expression] of unseen) {
      const samples = await prometheus.query(expression);
      if (samples.some(({ value }) => Number.isFinite(Number(value[1])))) unseen.delete(name);
    }
    // Nothing new shows before the next scrape.
    await pause(500);
  }
  t.same([...unseen], []);
  await t.resolves(
    untilFiring(prometheus, (alerts) => alerts.length === 0),
    "no alert fires for a healthy cluster",
  );

  const leader = await agreedLeader(cluster);
  const [second = 0] = cluster.ids.filter((id) => id !== leader);
  await cluster.kill(second, "SIGTERM");
  await t.resolves(
    untilFiring(prometheus, (alerts) => alerts.includes("FolioNodeDown") && !alerts.includes("FolioNoLeader")),
    "the two remaining nodes have a leader",
  );
  await cluster.kill(leader, "SIGTERM");
  await untilFiring(prometheus, (alerts) => alerts.includes("FolioNoLeader"));
});
