import { writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Test } from "tap";
import { until } from "../../cluster/harness/wait.js";
import { blocksOf } from "../../docs/page.js";
import { startDatabase } from "./database.js";
import { type Site, SLOWLY } from "./site.js";

/** Runs the unit of docs/number-rows.md on the workstation, and stops and starts it as a restore does. */
export async function numberRowsUnderSystemd(t: Test, site: Site): Promise<void> {
  const { workstation } = site;
  await workstation.run("folio config set ROWS --template '{PREFIX}{SEQ:6}'");
  const sql = await startDatabase(t, site, "shop");
  writeFileSync(join(workstation.home, "folio-number-rows.service"), blocksOf("docs/number-rows.md", "ini").join(""));
  await workstation.run(`sudo install -D -m 644 certs/ca.crt /etc/folio/ca.crt
    printf '%s\\n' 'DATABASE_URL=postgres://folio@/billing?host=/mnt/test/shop' "FOLIO_SERVER=$FOLIO_SERVER" \\
      FOLIO_CA=/etc/folio/ca.crt "FOLIO_API_KEY=$(sed -n 's/^billing: //p' folio-config/client-keys)" >number-rows.env
    sudo install -m 600 number-rows.env /etc/folio
    sudo install -m 644 folio-number-rows.service /etc/systemd/system
    sudo systemctl enable --now folio-number-rows`);
  const sell = () => sql("INSERT INTO invoices (prefix, final_at) VALUES ('ROWS', now())");
  const numbered = () => sql("SELECT number FROM invoices WHERE number IS NOT NULL ORDER BY 1");
  const untilNumbered = (count: number) => until(async () => (await numbered()).length === count, SLOWLY);
  await sell();
  await untilNumbered(1);
  await workstation.run("sudo systemctl stop folio-number-rows");
  t.equal(await workstation.run("sudo systemctl show --value --property=Result folio-number-rows"), "success");
  await sell();
  await workstation.run("sudo systemctl start folio-number-rows");
  await untilNumbered(2);
  t.same(await numbered(), ["ROWS000001", "ROWS000002"]);
  await workstation.run("sudo systemctl stop folio-number-rows");
}
