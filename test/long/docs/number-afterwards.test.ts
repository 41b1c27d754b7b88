import { cpSync } from "node:fs";
import { join } from "node:path";
import t from "tap";
import { outputOf, succeeds } from "../../clients/language.js";
import { inProcessCluster } from "../../cluster/harness/real-cluster.js";
import { Books, FORMAT, RECIPE } from "../../docs/afterwards/books.js";
import { datesInSequenceZone, skipsStuckInvoices, survivesCrash, timerOf } from "../../docs/afterwards/contract.js";
import * as pages from "../../docs/afterwards/pages.js";
import { blocksOf, compiledProgram, exampleOf, root } from "../../docs/page.js";
import { environmentOf, pgBouncer, withoutPgBouncer, withoutPostgres } from "../../support/postgres.js";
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
  const books = await Books.open(t, await inProcessCluster(t, { nodes: 1, env: { AUTO_CREATE: "false" } }));
  const address = books.cluster.grpc(1);

  const program = await compiledProgram(t, RECIPE, books.addresses);
  const pgTimer = { ...timerOf(program), skipsLocked: true } as const;

  await t.test("the pg example survives a crash, skips stuck invoices, and lets Folio date them", async (t) => {
    await survivesCrash(t, books, pgTimer);
    await skipsStuckInvoices(t, books, pgTimer);
    await datesInSequenceZone(t, books, pgTimer);
  });

  await t.test("the pg example works behind PgBouncer in transaction mode", { skip: withoutPgBouncer() }, async (t) => {
    const bouncer = await pgBouncer(t, books.server);
    const timer = { ...pgTimer, env: environmentOf(bouncer) };
    await survivesCrash(t, books, timer);
    await skipsStuckInvoices(t, books, timer);

    const { db, numberInvoice } = await books.loadCompiled(t, program);
    Object.assign(db.options, bouncer);
    t.match(await numberInvoice(await books.commit()), /^INV/);
    await t.rejects(numberInvoice((await books.commitLocked(t)).id), /lock timeout/);
    t.same((await db.query("SHOW lock_timeout")).rows, [{ lock_timeout: "0" }], "the shared connection has no timeout");
  });

  await t.test("the Django example waits for the commit and survives a crash", { skip: withoutDjango }, async (t) => {
    const models = exampleOf("number_afterwards.py").replace(/127\.0\.0\.1:909\d/g, address);
    const env = { PYTHONPATH: `${t.testdir({ shop: { "models.py": models } })}:${join(root, "clients/python/src")}` };
    await books.folio.updateConfig("EDITED", FORMAT);
    const parameters = ["-B", join(root, "test/docs/afterwards/django_app.py")];
    t.match(await outputOf({ program: PYTHON, parameters, env }), /^Ran 5 tests .*\n\nOK$/m);
    const timer = { program: PYTHON, parameters: [...parameters, "timer"], env };
    await survivesCrash(t, books, timer);
    await skipsStuckInvoices(t, books, timer);
    await datesInSequenceZone(t, books, timer);
  });

  await t.test("the Go example survives a crash and skips stuck invoices", { skip: withoutGo }, async (t) => {
    const cwd = books.folder;
    cpSync(join(root, "clients/go"), join(cwd, "src/folio-numbers/folio"), { recursive: true });
    cpSync(join(root, "docs/examples/number_afterwards.go"), join(cwd, "src/invoices/invoices.go"));
    cpSync(join(root, "test/docs/afterwards/timer.go"), join(cwd, "timer.go"));
    const env = { GO111MODULE: "off", GOFLAGS: "", GOPATH: `${cwd}:${DEBIAN_GO}` };
    await outputOf({ program: "go", parameters: ["build", "timer.go"], cwd, env });
    const timer = { program: join(cwd, "timer"), parameters: [address] };
    await survivesCrash(t, books, timer);
    await skipsStuckInvoices(t, books, timer);
    await datesInSequenceZone(t, books, timer);
  });

  // On a busy machine, a whole page's draws can take longer than the example's deadline.
  const recipe = await books.load(t, RECIPE.replace("deadlineMs: 3000", "deadlineMs: 100_000"));

  await t.test("the pg timer clears a backlog in pages", (t) => pages.clearsBacklog(t, books, recipe));
  await t.test("several timers share a backlog", (t) => pages.sharesBacklog(t, books, recipe));
  await t.test("an invoice that was voided meanwhile doesn't draw", (t) => pages.readsEachPageLate(t, books, recipe));
  await t.test("one row doesn't hold up its page", (t) => pages.savesOthers(t, books, recipe));
  await t.test("rejected invoices wait, and can be repaired", (t) => pages.setsRejectedAside(t, books, recipe));
  await t.test("the pg example writes nothing if the node is too old to date a draw", (t) =>
    pages.needsDated(t, books, recipe),
  );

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

  await t.test("in an outage, the timer tries one page, and the manual's query counts the overdue", async (t) => {
    await books.db.query(`TRUNCATE invoices; INSERT INTO invoices (prefix, final_at)
      VALUES ('INV', now() - interval '11 minutes'), ('INV', NULL);
      INSERT INTO invoices (prefix, final_at) SELECT 'INV', now() FROM generate_series(1, 300)`);
    await books.cluster.kill(1, "SIGTERM");
    const recipe = await books.loadCompiled(t, program);
    const draws = t.capture(recipe.folio, "next", recipe.folio.next);
    await t.rejects(recipe.numberWaiting(), { code: /NOT_EXECUTED|OUTCOME_UNKNOWN/ });
    t.equal(draws().length, 250);
    const [overdue = ""] = blocksOf("docs/documents.md", "sql");
    t.same((await books.db.query(overdue)).rows, [{ count: "1" }]);
  });
});
