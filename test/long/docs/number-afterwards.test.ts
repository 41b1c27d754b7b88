import { cpSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import t from "tap";
import { outputOf, succeeds } from "../../clients/language.js";
import { inProcessCluster } from "../../cluster/harness/real-cluster.js";
import { Books, RECIPE } from "../../docs/afterwards/books.js";
import { skipsStuckInvoices, survivesCrash, timerOf } from "../../docs/afterwards/contract.js";
import { blocksOf, compiledProgram, exampleOf, root } from "../../docs/page.js";
import { withoutPostgres } from "../../support/postgres.js";
import { skipUnless } from "../../support/probes.js";

// test/clients/prisma.ts has the example for Prisma, and test/clients/examples.ts those for REST.

const PYTHON = "/usr/bin/python3";
const DEBIAN_GO = "/usr/share/gocode";
const withoutDjango = skipUnless(
  succeeds(`${PYTHON} -c 'import django, psycopg2, grpc'`),
  "needs Django (Debian: python3-django python3-psycopg2 python3-grpcio)",
);
const withoutGo = skipUnless(
  succeeds(`go version && cd ${DEBIAN_GO}/src && ls github.com/lib/pq google.golang.org/grpc`),
  "needs Go (Debian: golang-go golang-google-grpc-dev golang-github-lib-pq-dev)",
);

t.test("the examples number committed invoices", { skip: withoutPostgres() }, async (t) => {
  const books = await Books.open(t, await inProcessCluster(t, { nodes: 1 }));
  const address = books.cluster.grpc(1);

  await t.test("the README's program survives a crash", async (t) => {
    const program = await compiledProgram(t, blocksOf("README.md", "ts").join(""), books.addresses);
    await survivesCrash(t, books, { program: process.execPath, parameters: [fileURLToPath(program)] });
  });

  await t.test("the one for pg survives a crash, and skips stuck invoices", async (t) => {
    const timer = timerOf(await compiledProgram(t, RECIPE, books.addresses));
    await survivesCrash(t, books, timer);
    await skipsStuckInvoices(t, books, timer);
  });

  await t.test("so does the one for Django, which waits for the commit", { skip: withoutDjango }, async (t) => {
    const models = exampleOf("number_afterwards.py").replace(/127\.0\.0\.1:909\d/g, address);
    const env = { PYTHONPATH: `${t.testdir({ shop: { "models.py": models } })}:${join(root, "clients/python/src")}` };
    const parameters = ["-B", join(root, "test/docs/afterwards/django_app.py")];
    t.match(await outputOf({ program: PYTHON, parameters, env }), /^Ran 3 tests .*\n\nOK$/m);
    const timer = { program: PYTHON, parameters: [...parameters, "timer"], env };
    await survivesCrash(t, books, timer);
    await skipsStuckInvoices(t, books, timer);
  });

  await t.test("so does the one for Go", { skip: withoutGo }, async (t) => {
    const cwd = books.folder;
    cpSync(join(root, "clients/go"), join(cwd, "src/folio-numbers/folio"), { recursive: true });
    cpSync(join(root, "docs/examples/number_afterwards.go"), join(cwd, "src/invoices/invoices.go"));
    cpSync(join(root, "test/docs/afterwards/timer.go"), join(cwd, "timer.go"));
    const env = { GO111MODULE: "off", GOFLAGS: "", GOPATH: `${cwd}:${DEBIAN_GO}` };
    await outputOf({ program: "go", parameters: ["build", "timer.go"], cwd, env });
    const timer = { program: join(cwd, "timer"), parameters: [address] };
    await survivesCrash(t, books, timer);
    await skipsStuckInvoices(t, books, timer);
  });

  const recipe = await books.load(t);

  await t.test("the table's trigger protects a final invoice", async (t) => {
    const id = await books.commit();
    const refuses = (sql: string) => t.rejects(books.db.query(`${sql} WHERE id = $1`, [id]), /is final/, sql);
    await refuses("DELETE FROM invoices");
    for (const change of ["final_at = NULL", "prefix = 'CN'", "id = gen_random_uuid()"]) {
      await refuses(`UPDATE invoices SET ${change}`);
    }
    await recipe.numberInvoice(id);
    for (const change of ["number = NULL", "dated = NULL"]) await refuses(`UPDATE invoices SET ${change}`);
  });

  await t.test("in an outage, the timer tries one invoice, and the manual's query counts the overdue", async (t) => {
    await books.db.query(`TRUNCATE invoices; INSERT INTO invoices (prefix, final_at)
      VALUES ('INV', now() - interval '11 minutes'), ('INV', now()), ('INV', NULL)`);
    await books.cluster.kill(1, "SIGTERM");
    const draws = t.capture(recipe.folio, "next", recipe.folio.next);
    await t.rejects(recipe.numberWaiting(), { code: /NOT_EXECUTED|OUTCOME_UNKNOWN/ });
    t.equal(draws().length, 1);
    t.same((await books.db.query(blocksOf("docs/documents.md", "sql").join(""))).rows, [{ count: "1" }]);
  });
});
