import { writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Test } from "tap";
import { until } from "../../cluster/harness/wait.js";
import type { Sample } from "../monitoring/prometheus.js";
import { startDatabase } from "./database.js";
import type { Machine } from "./machine.js";
import { block, file, IDS, type Site, SLOWLY } from "./site.js";

/** Stands in for installing a Debian package: the machine already has its programs, but not its unit. */
async function bootWith(site: Site, host: number, unit: string): Promise<Machine> {
  const machine = await site.network.boot(host);
  await machine.run(`sudo cp /usr/lib/systemd/system/${unit}.service /etc/systemd/system/`);
  return machine;
}

/** Starts the recipe's database with two overdue invoices among others, and the page's exporter for it. */
async function startExporter(t: Test, site: Site): Promise<void> {
  const sql = await startDatabase(t, site, "postgresql");
  await sql(
    `INSERT INTO invoices (prefix, final_at, dated, number) VALUES
      ('INV', now() - interval '1 hour', NULL, NULL), ('INV', now() - interval '2 hours', NULL, NULL),
      ('INV', now() - interval '3 hours', current_date, 'INV-1'), ('INV', NULL, NULL, NULL)`,
  );
  const machine = await bootWith(site, 8, "prometheus-sql-exporter");
  writeFileSync(join(machine.home, "exporter.yml"), file("yaml", /^jobs:/));
  await machine.run(`sudo mkdir -p /var/run; sudo ln -s /mnt/test/postgresql /var/run/postgresql
    sudo install -m 644 exporter.yml /etc/prometheus-sql-exporter.yml`);
  await machine.run(block(/restart prometheus-sql-exporter/));
}

/** The page's step 7. */
export async function startMonitoring(t: Test, site: Site) {
  const { workstation } = site;
  await startExporter(t, site);
  const machine = await bootWith(site, 9, "prometheus");
  await machine.run("sudo install -d -o prometheus /var/lib/prometheus");
  await workstation.run(block(/^mkdir -m 700 folio-monitoring/));
  writeFileSync(join(workstation.home, "folio-monitoring/prometheus.yml"), file("yaml", /^scrape_configs:/m));
  writeFileSync(join(workstation.home, "folio-monitoring/invoice-alerts.yml"), file("yaml", /^groups:/));
  await workstation.run(block(/scp -r folio-monitoring/));
  await machine.run(block(/-g prometheus/));

  const get = (path: string) => machine.run(`curl -fsS --retry 30 --retry-all-errors 'localhost:9090/api/v1/${path}'`);
  const values = async (query: string) => {
    const { result } = JSON.parse(await get(`query?${new URLSearchParams({ query })}`)).data as { result: Sample[] };
    return result.map(({ value }) => Number(value[1]));
  };
  const returns = (query: string, count: number) => until(async () => (await values(query)).length === count, SLOWLY);
  return {
    /** Checks what Prometheus has seen so far, and stops it. */
    async check(t: Test): Promise<void> {
      await returns("raft_node_ready == 1", IDS.length);
      t.match(await get("rules"), "FolioDrawsStopped", "the shipped alerts are loaded");
      t.same(await values('count_over_time(ALERTS{severity="critical",alertstate="firing"}[1h])'), [], "none paged");
      await returns('ALERTS{alertname="InvoicesWaiting",alertstate="firing"}', 1);
      t.same(await values('sql_invoices{col="waiting"}'), [2]);
      await returns('ALERTS{alertname="InvoicesNotChecked"}', 0);
      await machine.destroy();
    },
  };
}
