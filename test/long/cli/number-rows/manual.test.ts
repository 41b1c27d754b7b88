import { chmodSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import t from "tap";
import { outputOf } from "../../../clients/language.js";
import { cliEntry } from "../../../cluster/harness/folio-cluster.js";
import { inProcessCluster } from "../../../cluster/harness/real-cluster.js";
import { until } from "../../../cluster/harness/wait.js";
import { Books } from "../../../docs/afterwards/books.js";
import { blocksOf, commandBlocksOf } from "../../../docs/page.js";
import { yearsAgo } from "../../../support/clock.js";
import { withoutPostgres } from "../../../support/postgres.js";

// Follows docs/number-rows.md with the page's own statements and commands.

const PAGE = "docs/number-rows.md";
const YEAR = yearsAgo(1);
const [newUser = "", sale = "", table = "", columns, trigger, view, exported = "", count = "", notify = ""] = blocksOf(
  PAGE,
  "sql",
);

t.test("the manual's steps number a new table", { skip: withoutPostgres() }, async (t) => {
  const books = await Books.open(t, await inProcessCluster(t, { nodes: 1 }));
  await books.db.query(newUser + sale);
  t.has(await books.numberOnce({ PGUSER: "numbering" }), { code: 0 });
  t.match(await books.invoices(), [{ number: /^INV\d{4}-0001$/ }]);
});

t.test(
  "the manual's steps number a table with drafts, quotes and old numbers",
  { skip: withoutPostgres() },
  async (t) => {
    const books = await Books.open(t, await inProcessCluster(t, { nodes: 1 }));
    const { db, folder } = books;
    await books.command("config", "delete", "INV");
    await db.query(`DROP TABLE invoices; ${table}
    INSERT INTO sales (series, status, invoice_no, invoice_date) VALUES
      ('INV', 'paid', 'INV${YEAR}-0001', '${YEAR}-03-01'), ('INV', 'cancelled', 'INV${YEAR}-0002', '${YEAR}-03-02'),
      ('CN', 'paid', 'CN-1', NULL), ('INV', 'issued', '', '${YEAR}-03-03'),
      ('INV', 'draft', NULL, NULL), ('INV', 'quote', '', NULL), ('INV', 'cancelled', NULL, NULL);
    INSERT INTO sales (series, status, invoice_no, created_at) VALUES ('INV', 'paid', 'R-1041', now() + interval '1 hour');
    ${columns} ${trigger} ${view} ${notify}`);
    await db.query(`INSERT INTO sales (series, status, invoice_date) VALUES ('INV', 'paid', '${YEAR}-03-04')`);
    const counted = (await db.query(count)).rows.map((row) => `${row.prefix} ${row.status} ${row.count}`);
    t.same(counted, ["INV issued 1", "INV paid 1"]);

    const listener = await db.connect();
    t.teardown(() => listener.release(true));
    const notified: unknown[] = [];
    await listener.on("notification", ({ payload }) => notified.push(payload)).query("LISTEN numbered");

    writeFileSync(join(folder, "export.sql"), exported);
    writeFileSync(join(folder, "folio"), `#!/bin/sh\nexec '${process.execPath}' '${cliEntry}' "$@"\n`);
    chmodSync(join(folder, "folio"), 0o755);
    const env = { ...books.env, PATH: `${folder}:${process.env["PATH"]}` };
    for (const { line } of commandBlocksOf(PAGE).flat()) {
      const output = await outputOf({ program: "sh", parameters: ["-c", line], cwd: folder, env });
      if (line.includes("keys create"))
        Object.assign(env, { FOLIO_API_KEY: /folio_[\w-]+/.exec(output)?.[0], PGUSER: "numbering" });
    }
    const numbers = (await db.query("SELECT invoice_no FROM sales WHERE id > 3 ORDER BY id")).rows;
    const expected = [`INV${YEAR}-0003`, null, "", null, "R-1041", `INV${YEAR}-0004`];
    t.same(
      numbers.map(({ invoice_no }) => invoice_no),
      expected,
    );
    await until(() => notified.length === 2);

    const monthEnd = String(blocksOf(PAGE, "text")[0])
      .replaceAll("2026-12", `${YEAR}-03`)
      .replace(/close .*/, "$& --yes");
    const asOwner = { ...env, ...books.env, PGUSER: books.server.user };
    await t.resolves(
      outputOf({ program: "sh", parameters: ["-ec", monthEnd], cwd: folder, env: asOwner }),
      "the month closes",
    );

    await t.test("the trigger makes a draft final, and then protects it", async (t) => {
      const change = (set: string) => db.query(`UPDATE sales SET ${set} WHERE id = 5`);
      await change("status = 'issued'");
      await change("status = 'cancelled'");
      for (const set of ["status = 'draft'", "series = 'CN'", "final_at = NULL", "uuid = gen_random_uuid()"]) {
        await t.rejects(change(set), /is final/, set);
      }
      await t.rejects(db.query("DELETE FROM sales WHERE id = 5"), /is final/);
      t.equal((await db.query("DELETE FROM sales WHERE id = 6")).rowCount, 1, "a quote can be deleted");
      t.match(
        await books.numberOnce(),
        { code: 0, stdout: '"numbered": 1' },
        "a cancelled invoice still gets its number",
      );
      for (const set of ["invoice_no = NULL", "invoice_date = NULL"]) await t.rejects(change(set), /is final/, set);
    });
  },
);
