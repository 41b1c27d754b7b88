import { execFile } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import t from "tap";
import { DelayedLinks } from "../../bench/load/delayed-links.js";
import { measureInvoices } from "../../bench/load/invoices.js";
import { INVOICE_WAYS, WORKLOAD_NAMES } from "../../bench/load/options.js";
import { folioSystem, type WorkloadCost } from "../../bench/load/workload-costs.js";
import { ADMIN_KEY, inProcessCluster } from "../cluster/harness/real-cluster.js";
import { root } from "../docs/page.js";
import { compiledOf } from "../runner/files.js";
import { openClient } from "../support/client.js";
import { withoutPostgres } from "../support/postgres.js";
import { temporaryFolder } from "../support/temporary-folder.js";

function bench(cwd: string, server: string, ...more: string[]) {
  const options = ["--server", server, "--seconds", "1", "--runs", "1", "--in-flight", "4", ...more];
  return promisify(execFile)(process.execPath, [compiledOf("bench/load/main.ts"), ...options], { cwd });
}

t.test("the benchmark creates its files' folders, and rejects a bad path before it runs", async (t) => {
  const [cluster, folder] = [await inProcessCluster(t, { nodes: 1 }), temporaryFolder(t)];
  await bench(folder, cluster.rest(1), "--json", "results/a.json");
  t.has(JSON.parse(readFileSync(join(folder, "results/a.json"), "utf8")), { compared: [{ disagreement: "" }] });
  await t.rejects(bench(folder, cluster.rest(1), "--json", "results"), {
    code: 2,
    stderr: /^bench: --json takes a file/,
  });
});

t.test("the benchmark fails if its draws hit a rate limit, and says so", async (t) => {
  const cluster = await inProcessCluster(t, {
    nodes: 1,
    env: { RATE_LIMIT_ENABLED: "true", RATE_LIMIT_MAX: "10", RATE_LIMIT_WINDOW_MS: "600000" },
  });
  await t.rejects(bench(temporaryFolder(t), cluster.rest(1)), { code: 1, stderr: /FAILED: \d+ of \d+ .*rate limit/ });
});

t.test("every workload runs, and a number that stays unconfirmed fails its check", async (t) => {
  const cluster = await inProcessCluster(t, { nodes: 1 });
  const system = await folioSystem(cluster, ADMIN_KEY);
  t.teardown(() => system.stop());
  for (const name of WORKLOAD_NAMES) {
    const load = await system.prepare(name);
    const { acknowledged = 0, failed } = (await load?.run(name === "daily-status" ? 1 : 0.2)) ?? {};
    t.same([acknowledged > 0, failed, (await load?.check?.(acknowledged)) ?? ""], [true, 0, ""], name);
    if (name !== "confirm") continue;
    await openClient(t, { addresses: [cluster.grpc(1)] }).next("CONFIRM");
    t.match(await load?.check?.(acknowledged + 1), /^UNCONFIRMED/);
  }
});

const skip = withoutPostgres();

const SHORT_PLAN = {
  invoices: INVOICE_WAYS,
  backlog: 0,
  links: undefined,
  inFlight: [4],
  runs: 1,
  seconds: 0.05,
  warmUpSeconds: 0,
  say: () => undefined,
};

const hasPassed = ({ perSecond, disagreement }: WorkloadCost) => perSecond > 0 && disagreement === "";

t.test("invoices are saved in every way, and a number without an invoice fails the check", { skip }, async (t) => {
  const builds = [{ cluster: await inProcessCluster(t, { nodes: 1 }), checkout: undefined }];
  const links = new DelayedLinks();
  t.teardown(() => links.close());
  const withStandby = await measureInvoices(builds, { ...SHORT_PLAN, links });
  t.same(withStandby.map(hasPassed), Array(7).fill(true));
  t.same(
    withStandby.flatMap(({ workload, waitForNumberMs }) => ((waitForNumberMs?.p50 ?? 0) > 0 ? workload : [])),
    ["afterwards, 4 workers", "timer, 4 workers", "unguarded, 4 workers"],
    "the wait for a number is reported where it follows the commit",
  );
  const [guarded, unguarded] = withStandby.slice(4);
  t.equal(unguarded?.rateRatio, Number(guarded?.perSecond) / Number(unguarded?.perSecond), "the guard's cost is shown");
  t.ok((await links.measureRoundTripMs()) >= 0.5, "the link holds data back");
  const again = await measureInvoices(builds, SHORT_PLAN);
  t.same(
    again.map(hasPassed),
    [true, true, true, false, false, false, false],
    "a new database lacks the first run's numbers",
  );
});

const BACKLOG_PLAN = { ...SHORT_PLAN, invoices: ["timer"], backlog: 300 } as const;

t.test("folio number-rows clears a backlog with fresh and with stale statistics", { skip }, async (t) => {
  const cluster = await inProcessCluster(t, { nodes: 1 });
  process.env["DATABASE_URL"] = "the user's own, which the benchmark must not use";
  const costs = await measureInvoices([{ cluster, checkout: undefined }], { ...BACKLOG_PLAN, touchAndMetrics: true });
  t.same(costs.map(hasPassed), [true, true]);
  t.has(await openClient(t, { addresses: [cluster.grpc(1)] }).status("STALE"), { totalGenerated: 600 }, "twice");
});

t.test("a baseline's command takes turns with this build's", { skip }, async (t) => {
  const builds = [
    { cluster: await inProcessCluster(t, { nodes: 1 }), checkout: undefined },
    { cluster: await inProcessCluster(t, { nodes: 1 }), checkout: root },
  ];
  for (const backlog of [0, 20]) {
    const costs = await measureInvoices(builds, { ...BACKLOG_PLAN, backlog });
    t.same(
      costs.filter((cost) => !hasPassed(cost)),
      [],
      "each cluster numbered only its own invoices",
    );
    const [own, baseline] = costs;
    t.has(baseline, { system: "baseline", rateRatio: Number(own?.perSecond) / Number(baseline?.perSecond) });
  }
});
