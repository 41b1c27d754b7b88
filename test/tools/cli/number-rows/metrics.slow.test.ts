import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { freePorts } from "../../../../cluster/free-ports.js";
import { parseSamples } from "../../../../src/tools/doctor/diagnose.js";
import { serveMetrics } from "../../../../src/tools/number-rows/metrics.js";
import { fetch, until } from "../../../cluster/harness/wait.js";
import { MONITORING, noPrometheus, startPrometheus } from "../../../deploy/monitoring/prometheus.js";
import { TRUNCATE_INVOICES } from "../../../docs/afterwards/books.js";
import { gateway, signOnPage } from "../harness/gateway.js";
import { commitMany, SteppedCopy, startCopy, tableTests } from "./harness.js";

const test = tableTests("the command reports on itself");
const AN_HOUR_AGO = "now() - interval '1 hour'";

async function freeAddress() {
  const port = (await freePorts(1, "127.0.0.1"))(1).rest;
  const target = `127.0.0.1:${port}`;
  /** @returns undefined if the metric is absent, or nothing listens yet */
  const metric = async (name: string) => {
    const text = await fetch(`http://${target}/metrics`).then((response) => response.text(), String);
    return parseSamples(text, `number_rows_${name}`).find(({ labels }) => labels["table"] === "invoices")?.value;
  };
  const health = async () => (await fetch(`http://${target}/health`)).status;
  return { port, target, option: `--metrics-port=${port}`, metric, health };
}

test("the metrics count what is numbered, what waits and what has stopped", async (t, books) => {
  await commitMany(books, 3);
  await books.db.query(`INSERT INTO invoices (prefix, final_at, number)
    VALUES ('OLD', ${AN_HOUR_AGO}, 'R-1'), ('OLD', ${AN_HOUR_AGO}, NULL), ('OLD', now(), NULL), ('OLD', NULL, NULL)`);
  const { option, metric, health } = await freeAddress();
  const startedAt = Date.now() / 1000;
  const running = startCopy(t, books, {}, option);
  await until(async () => (await metric("waiting")) !== undefined);
  const values = await Promise.all(["waiting", "stopped_sequences", "numbered_total"].map(metric));
  t.same([...values, await health()], [2, 1, 3, 200]);
  t.equal(Math.floor(Number(await metric("oldest_wait_seconds")) / 3600), 1);
  const succeededAt = Number(await metric("last_success_timestamp_seconds"));
  t.ok(succeededAt >= startedAt);
  await until(async () => Number(await metric("last_success_timestamp_seconds")) > succeededAt);
  t.match(await books.command("number-rows", "invoices", option), { code: 2, stderr: /--metrics-port.*EADDRINUSE/ });
  t.equal(await running.stop(), 0, "a scraper's open connection doesn't keep it running");
  t.notMatch(running.lines().join(), "stopped before the last page");
});

test("in an outage it stays alive and reports no success, and only counts what it can read", async (t, books) => {
  await books.commit();
  const [withoutFolio, withoutDatabase] = [await freeAddress(), await freeAddress()];
  startCopy(
    t,
    books,
    { FOLIO_SERVER: await gateway(t, async () => signOnPage()) },
    withoutFolio.option,
    "--deadline=500",
  );
  await startCopy(t, books, { PGHOST: books.folder }, withoutDatabase.option).untilLogged("(retrying)");
  await until(async () => (await withoutFolio.metric("waiting")) === 1);
  t.equal(await withoutDatabase.metric("waiting"), undefined);
  for (const { metric, health } of [withoutFolio, withoutDatabase]) {
    t.same([await metric("last_success_timestamp_seconds"), await health()], [0, 200]);
  }
});

test("/health fails if the loop has hung", async (t, books) => {
  const { port, health } = await freeAddress();
  const { numbering } = new SteppedCopy(t, books);
  let passedMs = 0;
  // The node in this process must never see the moved clock.
  const status = () => {
    const laterMs = performance.now() + passedMs;
    const { restore } = t.capture(performance, "now", () => laterMs);
    const later = numbering.status;
    restore();
    return later;
  };
  t.teardown(await serveMetrics({ host: "127.0.0.1", port, table: "invoices", status }));
  t.equal(await health(), 200);
  passedMs = 11 * 60_000;
  t.equal(await health(), 503);
});

test("the options of the metrics are checked", async (t, books) => {
  const run = (...options: string[]) => books.command("number-rows", "invoices", ...options);
  t.match(await run("--metrics-port", "70000"), { code: 2, stderr: "from 1 to 65535" });
  t.match(await run("--metrics-host", "127.0.0.1"), { code: 2, stderr: "--metrics-host needs --metrics-port" });
  t.match(await run("--metrics-port", "9470", "--once"), { code: 2, stderr: "--once" });
});

test(
  "in a real Prometheus, a stopped sequence and a stopped command fire their alerts",
  async (t, books) => {
    // These are the shipped rules, with seconds in place of the minutes that they wait.
    const rules = join(books.folder, "alerts.yml");
    const shipped = readFileSync(join(MONITORING, "alerts.yml"), "utf8");
    writeFileSync(rules, shipped.replace(/\bfor: \w+/g, "for: 1s").replace("> 4 * 60", "> 4"));
    const { option, target } = await freeAddress();
    const prometheus = await startPrometheus(t, { job: "folio-number-rows", targets: [target], rules });
    const firing = async () => {
      const alerts = await prometheus.query('ALERTS{alertstate="firing",severity="critical",table="invoices"}');
      return alerts
        .map(({ metric }) => metric["alertname"])
        .sort()
        .join();
    };
    const untilFiring = async (alerts: string, why: string) => {
      await t.resolves(
        until(async () => (await firing()) === alerts, { what: `the alerts [${alerts}]` }),
        why,
      );
    };

    await books.db.query(`INSERT INTO invoices (prefix, final_at, number)
      VALUES ('OLD', ${AN_HOUR_AGO}, 'R-1'), ('OLD', ${AN_HOUR_AGO}, NULL)`);
    const first = startCopy(t, books, {}, option);
    await untilFiring("FolioInvoiceWaiting,FolioSequenceStopped", "a sequence has stopped");
    await first.stop();
    await untilFiring("FolioNumberRowsDown", "the command has stopped");
    await books.db.query(TRUNCATE_INVOICES);
    startCopy(t, books, {}, option);
    await untilFiring("", "it works again");
  },
  noPrometheus,
);
