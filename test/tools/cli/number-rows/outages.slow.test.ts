import { setTimeout as pause } from "node:timers/promises";
import pg from "pg";
import type { Test } from "tap";
import { until } from "../../../cluster/harness/wait.js";
import type { Books } from "../../../docs/afterwards/books.js";
import { datesInSequenceZone, survivesCrash } from "../../../docs/afterwards/contract.js";
import { exampleOf } from "../../../docs/page.js";
import { DatabaseProxy } from "../../../support/database-proxy.js";
import { environmentOf, pgBouncer, postgres, withoutPgBouncer } from "../../../support/postgres.js";
import { folio } from "../harness/command-line.js";
import { gateway, signOnPage } from "../harness/gateway.js";
import { commitMany, holdOpen, SteppedCopy, startCopy, tableTests, waitingIds } from "./harness.js";

const test = tableTests("the command outlives outages, and ends cleanly");

/** A gateway to the node that holds back draws until `release` is called. */
async function holdingGateway(t: Test, books: Books) {
  const state = { isHolding: false, isReleased: false };
  const release = () => {
    state.isReleased = true;
  };
  const server = await gateway(t, async ({ method }, _body, forward) => {
    state.isHolding ||= method === "POST";
    if (method === "POST") await until(() => state.isReleased);
    return forward(books.cluster.rest(1)).catch(signOnPage);
  });
  t.teardown(release);
  return { env: { FOLIO_SERVER: server }, untilHolding: () => until(() => state.isHolding), release };
}

test("behind PgBouncer, the command survives a crash, and Folio dates the invoices", async (t, books) => {
  const command = {
    ...books.numberRows(environmentOf(await pgBouncer(t, books.server))),
    skipsLocked: true,
  } as const;
  await survivesCrash(t, books, command);
  await datesInSequenceZone(t, books, command);
  t.match(await books.numberOnce({ ...command.env, PGOPTIONS: "-c work_mem=1MB" }), {
    code: 2,
    stderr: "unsupported startup",
  });
});

test(
  "the command outlives outages at its start, and a connection that falls silent",
  async (t, books) => {
    const proxy = await DatabaseProxy.start(t, books.server);
    proxy.close();
    let refusals = 0;
    let isUp = false;
    const server = await gateway(t, async (_request, _body, forward) => {
      if (isUp) return forward(books.cluster.rest(1));
      refusals++;
      return Response.json({ code: "INTERNAL_ERROR", detail: `failure ${refusals}` }, { status: 500 });
    });
    const first = await books.commit();
    const running = startCopy(t, books, { ...environmentOf(proxy.address), FOLIO_SERVER: server });
    await running.untilLogged("can't connect to the database");
    proxy.leadTo(books.server);
    await until(() => refusals >= 2);
    isUp = true;
    await books.untilNumbered(first);
    t.same(
      running.lines().filter((line) => line.includes("INTERNAL_ERROR")),
      [`1 row is waiting, ${first}: INTERNAL_ERROR: failure 1 (retrying)`],
    );

    proxy.silence();
    proxy.leadTo(books.server);
    await books.untilNumbered(await books.commit());
    await running.untilLogged("the connection to the database was lost: Query read timeout");
    await until(() => running.lines().at(-1) === "working again");
    t.equal(running.lines().filter((line) => line === "working again").length, 2, "each outage has its end");
    t.equal(await running.stop(), 0);
  },
  withoutPgBouncer(),
);

async function setReadOnly(db: pg.Pool, value: "on" | "off"): Promise<void> {
  await db.query(`ALTER SYSTEM SET default_transaction_read_only = ${value}`);
  await db.query("SELECT pg_reload_conf()");
  const show = "SHOW default_transaction_read_only";
  await until(async () => (await db.query(show)).rows[0].default_transaction_read_only === value);
}

test("a read-only database is an outage: the command draws nothing, and reconnects", async (t, books) => {
  const copy = new SteppedCopy(t, books);
  await copy.catchUp();
  const id = await books.commit();
  const connections = "SELECT FROM pg_stat_activity WHERE application_name = 'folio number-rows'";
  await setReadOnly(books.db, "on");
  copy.calls.length = 0;
  await t.rejects(copy.catchUp(), { exitCode: 6, message: "the database is read-only" });
  await until(async () => (await books.db.query(connections)).rowCount === 0);
  t.match(await books.numberOnce(), { code: 6, stderr: "read-only" });
  t.same(copy.calls, []);
  await setReadOnly(books.db, "off");
  await copy.catchUp();
  t.not((await books.invoice(id))?.number, null);
});

test("of several hosts, it takes the one that isn't read-only, and follows a failover", async (t, books) => {
  const otherServer = await postgres(t);
  const other = new pg.Pool(otherServer).on("error", () => undefined);
  t.teardown(() => other.end());
  await other.query(
    `${exampleOf("number-afterwards.sql")}; INSERT INTO invoices (prefix, final_at) VALUES ('CN', now())`,
  );
  await setReadOnly(other, "on");
  const hosts = { PGHOST: [books.folder, otherServer.host, books.server.host].join() };
  const running = startCopy(t, books, hosts);
  await books.untilNumbered(await books.commit());

  await setReadOnly(books.db, "on");
  const stderr = /^[^;]*can't connect [^;]*; the database at [^;]* is read-only; the database at [^;]* is read-only/;
  t.match(await books.numberOnce(hosts), { code: 6, stderr });
  await setReadOnly(other, "off");
  await until(async () => (await other.query("SELECT FROM invoices WHERE number <> ''")).rowCount === 1);
  t.equal(await running.stop(), 0);
  await setReadOnly(books.db, "off");
});

test("while it waits for Folio, it holds no lock on the table, and other copies wait", async (t, books) => {
  await commitMany(books, 3);
  const [first, second] = [new SteppedCopy(t, books), new SteppedCopy(t, books, { lockWaitMsMax: 0 })];
  const patient = new SteppedCopy(t, books);
  let waited: Promise<number> | undefined;
  first.beforeFirstDraw(async () => {
    await books.db.query("BEGIN; LOCK invoices NOWAIT; ALTER TABLE invoices ADD note text; COMMIT");
    await t.rejects(second.catchUp(), /another copy has held the lock/);
    waited = patient.numbering.runOnce();
    await until(() => patient.calls.length > 0);
  });
  await first.catchUp();
  t.equal(await waited, 0, "--once waits for the lock");
  t.same([first.numbering.numbered, second.calls, patient.calls], [3, ["getCluster"], ["getCluster"]]);
});

test("a copy that freezes loses the lock, and saves nothing afterwards", async (t, books) => {
  const id = await books.commit();
  const frozen = new SteppedCopy(t, books, { idleMs: 1000 });
  frozen.beforeFirstDraw(() => new SteppedCopy(t, books).catchUp());
  await t.rejects(frozen.catchUp(), /idle-in-transaction timeout/);
  t.not((await books.invoice(id))?.number, null);
});

test("a table that stays locked is an outage", async (t, books) => {
  await books.commit();
  await holdOpen(t, "LOCK invoices");
  t.match(await books.numberOnce(), { code: 6, stderr: "lock timeout" });
});

test("if a full page always times out, shorter pages number the backlog", async (t, books) => {
  await commitMany(books, 600);
  const server = await gateway(t, async ({ method }, body, forward) => {
    if (method === "GET" || JSON.parse(body).documents.length <= 300) return forward(books.cluster.rest(1));
    await pause(2000);
    return signOnPage();
  });
  const running = startCopy(t, books, { FOLIO_SERVER: server }, "--deadline", "3000");
  await until(async () => (await waitingIds(books)).length === 0);
  t.equal(await running.stop(), 0);
});

test("if saving a full page takes too long, --once goes on with shorter ones", async (t, books) => {
  // The trigger fails as a statement timeout does, without the wait.
  await books.db.query(`CREATE FUNCTION slow() RETURNS trigger LANGUAGE plpgsql AS
      $$ BEGIN IF (SELECT count(*) FROM updated) > 30 THEN RAISE query_canceled; END IF; RETURN NULL; END $$;
    CREATE TRIGGER slow AFTER UPDATE ON invoices REFERENCING NEW TABLE AS updated EXECUTE FUNCTION slow()`);
  await commitMany(books, 100);
  t.match(await books.numberOnce(), { code: 0, stdout: '"numbered": 100', stderr: "a page of 100 rows timed out" });
});

test("SIGTERM lets the page finish, but doesn't wait for a frozen Folio", async (t, books) => {
  const id = await books.commit();
  const frozen = await holdingGateway(t, books);
  const first = startCopy(t, books, frozen.env);
  await frozen.untilHolding();
  t.equal(await first.stop(), 0);
  t.match(first.lines().at(-1), "stopped before the last page was saved");

  const slow = await holdingGateway(t, books);
  const second = startCopy(t, books, slow.env);
  await slow.untilHolding();
  const stopped = second.stop();
  slow.release();
  t.equal(await stopped, 0);
  t.not((await books.invoice(id))?.number, null);
});

test("--once exits with the usual codes in an outage, and takes no gateway for Folio", async (t, books) => {
  await books.commit();
  await books.numberOnce();
  await books.commit();
  const through = async (answer: (method: string, url: string) => Response | false) => {
    const FOLIO_SERVER = await gateway(
      t,
      async ({ method = "", url = "" }, _body, forward) => answer(method, url) || forward(books.cluster.rest(1)),
    );
    return folio("number-rows invoices --once --deadline 2000", { ...books.env, FOLIO_SERVER });
  };
  t.match(await through(signOnPage), { code: 6, stdout: /^$/ });
  t.match(await through((method) => method === "POST" && signOnPage()), { code: 7, stderr: "does nothing twice" });
  const notFound = await through((_, url) => url.includes("/numbers") && new Response("", { status: 404 }));
  t.notMatch(notFound.stderr, "doesn't know", "a gateway's 404 doesn't stop the sequence");
  t.not(notFound.code, 0);
  t.has(await books.numberOnce({ PGPORT: "1" }), { code: 6 });
  t.equal((await waitingIds(books)).length, 1);
});

// This makes keys mandatory, so it comes last.
test("a wrong key ends the command at its start, and a restricted one only stops other sequences", async (t, books) => {
  const create = async (...words: string[]) =>
    JSON.parse((await books.command("keys", "create", ...words, "--yes")).stdout).key;
  const startWith = (FOLIO_API_KEY: string) => folio("number-rows invoices", { ...books.env, FOLIO_API_KEY });
  t.match(await startWith(await create("audit", "--role", "reader")), { code: 5, stderr: "has the role reader" });
  t.match(await startWith("wrong"), { code: 5, stderr: "set FOLIO_API_KEY" });
  t.match(await books.numberOnce(), { stderr: "warning: an administrator's key" });
  const [other] = [await books.commit("IVN"), await books.commit()];
  const FOLIO_API_KEY = await create("rows", "--role", "drawer", "--prefixes", "INV");
  t.match(await books.numberOnce({ FOLIO_API_KEY }), { code: 4, stderr: /Folio rejects IVN: .* restricted to INV/ });
  t.same(await waitingIds(books), [other]);
});
