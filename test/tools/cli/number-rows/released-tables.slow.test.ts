import { writeFileSync } from "node:fs";
import { join } from "node:path";
import t, { type Test } from "tap";
import { codeIn, outputOf } from "../../../clients/language.js";
import { hasCommit, programOfVersion, RELEASES, readAt } from "../../../cluster/harness/earlier-version.js";
import { inProcessCluster } from "../../../cluster/harness/real-cluster.js";
import { Books, FORMAT } from "../../../docs/afterwards/books.js";
import { NAMES, onSales, SALES } from "../../../docs/afterwards/existing-table.js";
import { blocksOf } from "../../../docs/page.js";
import { withoutPostgres } from "../../../support/postgres.js";
import { skipUnless } from "../../../support/probes.js";
import { folio as commandLine } from "../harness/command-line.js";

// Users still have the tables, views and triggers that they copied from the manuals of earlier releases. The version notes
// tell them to add the guard before they upgrade.

const commitOf = (wanted: string) => String(RELEASES.find(({ version }) => version === wanted)?.commit);
const commits = { "0.21.0": commitOf("0.21.0"), "0.22.0": commitOf("0.22.0"), "0.23.0": commitOf("0.23.0") };
const skip = withoutPostgres() || skipUnless(Object.values(commits).every(hasCommit), "needs the history of git");
const ROLE = "CREATE ROLE numbering LOGIN";

t.test("the tables of earlier manuals take the guard", { skip }, async (t) => {
  const books = await Books.open(t, await inProcessCluster(t, { nodes: 1 }));
  const { db } = books;
  const clear = async () =>
    db.query(
      "DROP SCHEMA public CASCADE; CREATE SCHEMA public; GRANT USAGE ON SCHEMA public TO PUBLIC; DROP ROLE IF EXISTS numbering",
    );
  const numbersAll = async (t: Test, command = "number-rows invoices") => {
    const { code, stderr } = await commandLine(`${command} --once`, { ...books.env, PGUSER: "numbering" });
    t.equal(code, 0);
    t.notMatch(stderr, /index/i, "it asks for no further index");
  };
  const protects = async (t: Test, table: string) => {
    for (const change of [
      `UPDATE ${table} SET total = 999`,
      `UPDATE ${table} SET final_at = NULL`,
      `DELETE FROM ${table}`,
    ]) {
      await t.rejects(db.query(`${change} WHERE final_at IS NOT NULL`), /is final|DELETE is rejected/, change);
    }
  };
  const salesNumbers = async () =>
    (await db.query("SELECT invoice_no FROM sales ORDER BY id")).rows.map((row) => row.invoice_no);
  const NUMBER = /^INV\d{4}-\d{4}$/;

  for (const [version, commit] of Object.entries(commits)) {
    await t.test(`the new table of ${version}`, async (t) => {
      await clear();
      const [newUser] = codeIn(readAt(commit, "docs/number-rows.md"), "sql");
      await db.query(`${readAt(commit, "docs/examples/number-afterwards.sql")} ${newUser}`);
      await books.commit();
      t.match(await books.numberOnce(), { code: 2, stderr: "has no guard" });
      await db.query("ALTER TABLE invoices ADD total numeric DEFAULT 100");
      await books.guard("invoices", "--free", "");
      // The changelog says to drop the earlier manuals' triggers, which would reject the repair below.
      for (const name of ["keep_row", "keep_contents", "keep_final"]) {
        await db.query(`DROP TRIGGER IF EXISTS ${name} ON invoices`);
      }
      await protects(t, "invoices");
      const [repair = ""] = blocksOf("docs/reference/documents.md", "sql");
      await db.query(repair.replace(/(?<=id = ')[^']+/, await books.commit("IVN")));
      await numbersAll(t);
      const numbered = { prefix: "INV", number: NUMBER, dated: /^\d{4}-/ };
      t.match(await books.invoices(), [numbered, numbered]);
    });
  }

  await t.test("0.21.0's view and triggers for an existing table", async (t) => {
    await clear();
    const blocks = codeIn(readAt(commits["0.21.0"], "docs/number-rows.md"), "sql");
    const [, , table, columns, trigger, view, , , notify] = blocks;
    await db.query(`${table}
      INSERT INTO sales (series, status, invoice_no) VALUES ('INV', 'paid', 'R-1041'), ('INV', 'issued', ''),
        ('INV', 'draft', NULL), ('INV', 'quote', '');
      ${columns} ${trigger} ${view} ${notify}`);
    await db.query("UPDATE sales SET status = 'issued' WHERE status = 'draft'");
    await numbersAll(t, "number-rows invoices --unguarded");
    t.match(await salesNumbers(), ["R-1041", NUMBER, NUMBER, /^$/]);

    await db.query("ALTER TABLE sales ADD total numeric DEFAULT 100");
    await books.guard("invoices", "--free", "status");
    await protects(t, "sales");
    await db.query("UPDATE sales SET status = 'issued', total = 200 WHERE status = 'quote'");
    await numbersAll(t);
    t.match(await salesNumbers(), ["R-1041", NUMBER, NUMBER, NUMBER]);
  });

  await t.test("0.23.0's existing table, command and export.sql work with the guard", async (t) => {
    await clear();
    const read = (path: string) => readAt(commits["0.23.0"], path);
    const page = read("docs/existing-table.md");
    const [, , migration, triggers, issue = ""] = codeIn(page, "sql");
    const keepFinal = /CREATE OR REPLACE FUNCTION keep_final.*/s.exec(read("docs/examples/number-afterwards.sql"));
    const command = String(codeIn(page, "text")[0]).replace("folio ", "").trim();
    await books.folio.updateConfig("LAST", FORMAT);
    await db.query(`${SALES}; INSERT INTO sales (series, status) VALUES ('LAST', 'issued'), ('LAST', 'draft');
      ${migration} ${triggers} ${onSales(String(keepFinal))} ${ROLE}; ${/GRANT [^`]*/.exec(page)}`);
    await books.guard("sales", "--columns", NAMES, "--touch", "updated_at", "--free", "status");
    await protects(t, "sales");
    const parameters = [programOfVersion(commits["0.23.0"]), ...command.split(" "), "--once"];
    await outputOf({ program: process.execPath, parameters, env: { ...books.env, PGUSER: "numbering" } });
    t.match(await salesNumbers(), [/^LAST/, null]);
    await db.query(issue, [2]);
    await numbersAll(t, command);
    t.match(await salesNumbers(), [/-0001$/, /-0002$/]);

    const [query, list] = [join(books.folder, "export.sql"), join(books.folder, "sales.csv")];
    const columns = String(codeIn(page, "sql")[0]);
    writeFileSync(query, read("docs/examples/export.sql").replace(/SELECT id, .* FROM invoices$/m, columns));
    await outputOf({ program: "psql", parameters: ["-X", "--csv", "-f", query, "-o", list] });
    t.has(await books.command("reconcile", "LAST", list, "--complete"), { code: 0 });
    t.has(await books.command("finish-restore", list, "--dry-run", "--except", "INV"), { code: 0 });
  });
});
