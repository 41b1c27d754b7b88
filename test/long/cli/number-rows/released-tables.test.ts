import t, { type Test } from "tap";
import { folio as commandLine } from "../../../cli/harness/command-line.js";
import { codeIn } from "../../../clients/language.js";
import { hasCommit, RELEASES, readAt } from "../../../cluster/harness/earlier-version.js";
import { inProcessCluster } from "../../../cluster/harness/real-cluster.js";
import { Books } from "../../../docs/afterwards/books.js";
import { keepFinalOnSales, SALES, TRIGGERS } from "../../../docs/afterwards/existing-table.js";
import { blocksOf } from "../../../docs/page.js";
import { withoutPostgres } from "../../../support/postgres.js";
import { skipUnless } from "../../../support/probes.js";

// Users still have the tables, views and triggers that they copied from the manual of 0.21.0, the command's first release,
// or of 0.22.0. The version notes tell them to add today's triggers.

const commitOf = (wanted: string) => String(RELEASES.find(({ version }) => version === wanted)?.commit);
const commits = { "0.21.0": commitOf("0.21.0"), "0.22.0": commitOf("0.22.0") };
const skip = withoutPostgres() || skipUnless(Object.values(commits).every(hasCommit), "needs the history of git");
const [ADDED_TRIGGERS = ""] = blocksOf("docs/reference/number-rows.md", "sql");
const ROLE = "CREATE ROLE numbering LOGIN";

t.test("the SQL of earlier manuals still works, also beside today's triggers", { skip }, async (t) => {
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
      await t.rejects(db.query(`${change} WHERE final_at IS NOT NULL`), /is final/, change);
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
      await numbersAll(t);
      await db.query(`ALTER TABLE invoices ADD total numeric DEFAULT 100; ${ADDED_TRIGGERS}`);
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
    await numbersAll(t);
    t.match(await salesNumbers(), ["R-1041", NUMBER, NUMBER, /^$/]);

    await db.query(`ALTER TABLE sales ADD total numeric DEFAULT 100; ${TRIGGERS}`);
    await protects(t, "sales");
    await db.query("UPDATE sales SET status = 'issued', total = 200 WHERE status = 'quote'");
    await numbersAll(t);
    t.match(await salesNumbers(), ["R-1041", NUMBER, NUMBER, NUMBER]);
  });

  for (const hasTrigger of [false, true]) {
    await t.test(`0.22.0's existing table, ${hasTrigger ? "with" : "without"} its optional trigger`, async (t) => {
      await clear();
      const page = readAt(commits["0.22.0"], "docs/existing-table.md");
      const [, , migration, issue = ""] = codeIn(page, "sql");
      const command = String(codeIn(page, "text")[0]).replace("folio ", "").trim();
      await db.query(`${SALES}; INSERT INTO sales (status) VALUES ('issued'), ('draft');
        ${migration} ${ROLE}; ${/GRANT [^`]*/.exec(page)}`);
      if (hasTrigger)
        await db.query(keepFinalOnSales(readAt(commits["0.22.0"], "docs/examples/number-afterwards.sql")));
      await numbersAll(t, command);
      await db.query(TRIGGERS);
      await protects(t, "sales");
      await db.query(issue, [2]);
      await numbersAll(t, command);
      t.match(await salesNumbers(), [NUMBER, NUMBER]);
    });
  }
});
