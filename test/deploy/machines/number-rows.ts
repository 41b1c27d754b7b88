import { writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Test } from "tap";
import { until } from "../../cluster/harness/wait.js";
import { startDatabase } from "./database.js";
import { block, file, type Site, SLOWLY, step } from "./site.js";

export const ROWS_DATABASE = "postgres://folio@/billing?host=/mnt/test/shop";

export type NumberRows = Awaited<ReturnType<typeof startNumberRows>>;

/**
 * Follows "Number a table" on the workstation, for the sequence ROWS, and leaves the service running.
 * @param keyFrom a restore keeps a key from the settings, and revokes the other kind
 */
export async function startNumberRows(t: Test, site: Site, keyFrom: "the settings" | "folio keys create") {
  const { workstation } = site;
  await workstation.run("folio config set ROWS --template '{PREFIX}{SEQ:6}'");
  const sql = await startDatabase(t, site, "shop");
  const keyOf = async (command: string): Promise<string> => JSON.parse(await workstation.run(command)).key;
  const key = await (keyFrom === "the settings"
    ? workstation.run("sed -n 's/^billing: //p' folio-config/client-keys | tail -n 1")
    : keyOf("folio keys create rows --role drawer 2>/dev/null"));
  const settings = file("ini", /^ARGUMENTS=/)
    .replace("10.0.0.7", workstation.address)
    .replace(/^DATABASE_URL=.*/m, `DATABASE_URL=${ROWS_DATABASE}`)
    .replace("its-own-key", key);
  writeFileSync(join(workstation.home, "number-rows.env"), settings);
  await workstation.run(`cp certs/ca.crt .\n${block(/enable --now folio-number-rows/)}`);

  const numberRows = {
    /** Saves a final invoice. */
    sell: () => sql("INSERT INTO invoices (prefix, final_at) VALUES ('ROWS', now())"),
    numbers: () => sql("SELECT number FROM invoices WHERE number IS NOT NULL ORDER BY 1"),
    /** Waits until every invoice has a number. */
    numbered: () => until(async () => (await sql("SELECT 1 FROM invoices WHERE number IS NULL")).length === 0, SLOWLY),
    /** Takes the runbook's step 6. With a key from the nodes' settings, the service needs no restart. */
    async replaceKey(): Promise<void> {
      if (keyFrom !== "folio keys create") return;
      const rotated = await keyOf("folio keys rotate rows 2>/dev/null");
      await workstation.run(`sudo sed -i 's/^FOLIO_API_KEY=.*/FOLIO_API_KEY=${rotated}/' /etc/folio/number-rows.env`);
      await workstation.run(step(/folio-number-rows/));
    },
  };
  await numberRows.sell();
  await numberRows.numbered();
  t.match(await site.machine(1).run(`curl -fsS ${workstation.address}:9470/metrics`), /^# TYPE /m, "it serves metrics");
  await workstation.run("sudo systemctl stop folio-number-rows");
  t.equal(await workstation.run("sudo systemctl show --value --property=Result folio-number-rows"), "success");
  await numberRows.sell();
  await workstation.run("sudo systemctl start folio-number-rows");
  await numberRows.numbered();
  t.same(await numberRows.numbers(), ["ROWS000001", "ROWS000002"], "number-rows runs with the package's unit");
  return numberRows;
}
