import { randomUUID } from "node:crypto";
import fs, { readFileSync, writeFileSync } from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { dirname, join } from "node:path";
import t, { type Test } from "tap";
import type { FolioClient } from "../../../src/client/folio-client.js";
import { outputOf } from "../../clients/language.js";
import { ADMIN_KEY, inProcessCluster } from "../../cluster/harness/real-cluster.js";
import { fetch, within } from "../../cluster/harness/wait.js";
import type { Draft, InvoiceService } from "../../docs/invoice-service.js";
import { blocksOf, exampleOf, programOf, root } from "../../docs/page.js";
import { openClient } from "../../support/client.js";
import { yearsAgo } from "../../support/clock.js";
import { postgres, withoutPostgres } from "../../support/postgres.js";

const PAGE = "docs/recipes.md";

interface TillNumbers {
  refill(count: number): Promise<void>;
  take(): string;
}

/** Records the folders that are synced from now on. */
function foldersSynced(t: Test): readonly string[] {
  const { openSync, fsyncSync } = fs;
  const opened = new Map<number, string>();
  const synced: string[] = [];
  fs.openSync = (path, ...how) => {
    const fd = openSync(path, ...how);
    opened.set(fd, String(path));
    return fd;
  };
  fs.fsyncSync = (fd) => {
    if (fs.fstatSync(fd).isDirectory()) synced.push(opened.get(fd) ?? "");
    fsyncSync(fd);
  };
  syncBuiltinESMExports();
  t.teardown(() => {
    Object.assign(fs, { openSync, fsyncSync });
    syncBuiltinESMExports();
  });
  return synced;
}

/** The exports of till.mts. */
interface Till {
  readonly folio: FolioClient;
  readonly TillNumbers: new (site: string, path: string) => TillNumbers;
}

/** Finds the page's command that starts with these words after `folio`. */
function commandOf(name: string): string {
  const page = readFileSync(join(root, PAGE), "utf8");
  const [, command] = new RegExp(`^\\$ (?:FOLIO_API_KEY=\\S+ )?npx folio-numbers (${name} .*)$`, "m").exec(page) ?? [];
  if (command === undefined) throw new Error(`${PAGE} has no command ${name}`);
  return command;
}

t.test("the recipes page matches the example source code exactly", async (t) => {
  t.strictSame(
    blocksOf(PAGE, "ts").map((block) =>
      ["invoices.mts", "billing-run.mts"].some((name) => exampleOf(name).includes(block)),
    ),
    [true, true, true, true],
  );
});

t.test("the documented recipes work", { skip: withoutPostgres() }, async (t) => {
  const [cluster, server] = await Promise.all([inProcessCluster(t), postgres(t)]);
  const addresses = cluster.ids.map((id) => cluster.grpc(id));
  const admin = openClient(t, { addresses, apiKey: ADMIN_KEY });
  await admin.updateConfig("INV", { template: "{PREFIX}{YYYY}-{SEQ:4}", resetRule: "yearly", perTenant: true });
  for (const [name, value] of Object.entries(server)) process.env[`PG${name.toUpperCase()}`] = String(value);
  process.env["FOLIO_API_KEY"] = ADMIN_KEY;
  const service = (await programOf(t, exampleOf("invoices.mts"), addresses)) as InvoiceService;
  const { folio, db, inTransaction } = service;
  const issue = (id: string) => service.issue("acme", id);
  const drop = (id: string, reason: string) => service.drop("acme", id, reason);
  const issueAll = (day: string) => service.issueAll("acme", day);
  const submitted = (form: Draft) => service.submitted("acme", form);
  t.teardown(async () => {
    folio.close();
    await db.end();
  });
  await db.query(exampleOf("invoices.sql"));
  await service.signUp("acme", "Acme Ltd");
  /** Runs a command of the page in a shell. */
  const run = (name: string): Promise<string> => {
    const folio = `"${process.execPath}" "${join(root, "dist/bin/folio/main.js")}"`;
    const env = { FOLIO_SERVER: cluster.rest(1), FOLIO_API_KEY: ADMIN_KEY };
    return outputOf({ program: "sh", parameters: ["-c", `${folio} ${commandOf(name)}`], cwd: root, env });
  };
  const draft = async (dated = `${yearsAgo(1)}-05-04`, id: string = randomUUID()) => {
    await service.saveDraft("acme", { id, dated, amount: "12.50" });
    return id;
  };

  await t.test("an invoice gets its number in the transaction that posts it", async (t) => {
    const id = await draft();
    t.equal(await issue(id), `INV${yearsAgo(1)}-0001`);
    t.equal(await issue(id), `INV${yearsAgo(1)}-0001`, "a retry returns the same number");
    t.strictSame((await db.query("SELECT number FROM invoices WHERE id = $1", [id])).rows, [
      { number: `INV${yearsAgo(1)}-0001` },
    ]);
    t.equal(await issue(randomUUID()), undefined);
    t.equal(await service.issue("globex", id), undefined, "another company can't read it");
  });

  await t.test("a rolled-back transaction doesn't waste a number", async (t) => {
    const id = await draft();
    await db.query("ALTER TABLE invoices ADD CONSTRAINT broken CHECK (number IS NULL) NOT VALID");
    await t.rejects(issue(id), { message: /constraint "broken"/ });
    t.strictSame((await db.query("SELECT number FROM invoices WHERE id = $1", [id])).rows, [{ number: null }]);
    await db.query("ALTER TABLE invoices DROP CONSTRAINT broken");
    t.equal(await issue(await draft()), `INV${yearsAgo(1)}-0003`, "another invoice gets the next number");
    t.equal(await issue(id), `INV${yearsAgo(1)}-0002`, "the retry gets the number that was drawn before the rollback");
  });

  await t.test("an abandoned invoice's number is released with a reason", async (t) => {
    const id = await draft();
    await db.query("ALTER TABLE invoices ADD CONSTRAINT broken CHECK (number IS NULL) NOT VALID");
    await t.rejects(issue(id), { message: /constraint "broken"/ });
    await db.query("ALTER TABLE invoices DROP CONSTRAINT broken");
    for (const _ of ["once", "again"]) await drop(id, "the order was cancelled");
    t.equal(await issue(id), undefined, "a discarded invoice can't be issued");
    t.match((await admin.gaps("acme:INV")).gaps, [{ state: "released", reason: "the order was cancelled" }]);
  });

  await t.test("a nightly batch can be rerun, even concurrently", async (t) => {
    const night = `${yearsAgo(2)}-12-31`;
    for (let count = 0; count < 40; count++) await draft(night);
    const later = await draft(`${yearsAgo(1)}-01-01`);
    await Promise.all([issueAll(night), issueAll(night)]);
    t.equal(await issueAll(night), 0, "a rerun finds nothing to issue");
    const { rows } = await db.query("SELECT number FROM invoices WHERE dated = $1 ORDER BY number", [night]);
    const expected = Array.from(
      { length: 40 },
      (_, place) => `INV${yearsAgo(2)}-${String(place + 1).padStart(4, "0")}`,
    );
    t.strictSame(
      rows.map(({ number }) => number),
      expected,
      "the numbers belong to the previous year and have no gap",
    );
    t.equal(await issue(later), `INV${yearsAgo(1)}-0005`);
  });

  await t.test("a double click creates one invoice with one number", async (t) => {
    const form = { id: randomUUID(), amount: "99.90" };
    const year = new Date().getUTCFullYear();
    const numbers = await Promise.all([submitted(form), submitted(form), submitted(form)]);
    t.equal(new Set(numbers).size, 1);
    t.equal(await submitted(form), numbers[0], "a reload returns the same number");
    t.match(numbers[0], `INV${year}-`);
    t.equal((await db.query("SELECT FROM invoices WHERE amount = 99.90")).rowCount, 1);
    t.equal(
      (await admin.status("acme:INV")).currentCounter,
      Number(numbers[0]?.split("-")[1]),
      "no other number was drawn",
    );
  });

  await t.test("an invoice that is discarded while being issued keeps its number", async (t) => {
    const id = await draft();
    const { next } = folio;
    const dropping = within(
      "the draw",
      new Promise((resolve) => {
        folio.next = async (...call) => {
          const drawn = await next.apply(folio, call);
          resolve(drop(id, "too late").catch((error: unknown) => error));
          return drawn;
        };
      }),
    );
    const number = await issue(id);
    folio.next = next;
    t.match(await dropping, { message: /^there is no draft/ });
    t.match(await admin.find("acme:INV", id), { fullNumbers: [number] });
  });

  await t.test("losing the database connection during a draw rejects the promise", async (t) => {
    const interrupted = inTransaction(async (transaction) => {
      const { rows } = await transaction.query("SELECT pg_backend_pid() AS pid");
      const ended = new Promise((resolve) => transaction.once("end", resolve));
      await db.query("SELECT pg_terminate_backend($1)", [rows[0].pid]);
      await within("the connection to end", ended);
    });
    await t.rejects(interrupted, { message: /connection/i });
  });

  await t.test("a number whose draft was deleted is listed as unconfirmed", async (t) => {
    const drawnSince = (await folio.next("acme:INV", { documentRef: "deleted" })).generatedAt;
    await issue(await draft());
    const { numbers } = await folio.unconfirmed("acme:INV", { drawnSince, drawnBefore: "2999-01-01T00:00:00Z" });
    t.same(
      numbers.map(({ documentRef }) => documentRef),
      ["deleted"],
    );
    t.match(
      JSON.parse(await run("unconfirmed")),
      { numbers: { length: 0 } },
      "no unconfirmed number is older than an hour",
    );
  });

  await t.test("a number that is drawn after its draft was discarded is listed as unconfirmed", async (t) => {
    const id = await draft();
    const { next } = folio;
    folio.next = async (...call) => {
      folio.next = next;
      await db.query("SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE state = 'idle in transaction'");
      await drop(id, "cancelled");
      return folio.next(...call);
    };
    await t.rejects(issue(id));
    const { numbers } = await folio.unconfirmed("acme:INV", { drawnBefore: "2999-01-01T00:00:00Z", limit: 1000 });
    t.ok(numbers.some(({ documentRef }) => documentRef === id));
  });

  await t.test("a point-of-sale terminal keeps working while offline", async (t) => {
    await run("config set TILL");
    const { folio, TillNumbers } = (await programOf(t, exampleOf("till.mts"), addresses)) as Till;
    t.teardown(() => folio.close());
    const path = join(t.testdir(), "till.json");
    const till = new TillNumbers("7", path);
    t.throws(() => till.take(), { message: "till 7 has no numbers left: it must go online" });
    await till.refill(3);
    const synced = foldersSynced(t);
    t.equal(till.take(), "TILL-7-000001");
    t.same(synced, [dirname(path)], "the folder is synced, so a power cut can't bring the number back");
    const restarted = new TillNumbers("7", path);
    t.equal(restarted.take(), "TILL-7-000002");
    const refills = Promise.all([restarted.refill(2), restarted.refill(2)]);
    t.equal(restarted.take(), "TILL-7-000003", "a number can be taken during a refill");
    await refills;

    const interrupted = readFileSync(path, "utf8");
    await restarted.refill(2);
    writeFileSync(path, interrupted);
    const again = new TillNumbers("7", path);
    await again.refill(2);
    const numbers = Array.from({ length: 4 }, () => again.take());
    t.strictSame(
      numbers,
      ["TILL-7-000004", "TILL-7-000005", "TILL-7-000006", "TILL-7-000007"],
      "no number is repeated or lost",
    );
    t.throws(() => again.take());
    await new TillNumbers("8", join(t.testdir(), "other.json")).refill(1);
    t.equal((await admin.status("TILL", { site: "8" })).currentCounter, 1, "each till has its own counter");

    await again.refill(3);
    const today = new Date();
    const firstOf = (months: number) =>
      new Date(Date.UTC(today.getUTCFullYear(), today.getUTCMonth() + months)).toISOString().slice(0, 10);
    await admin.correctDate("TILL", firstOf(1), { fullNumber: again.take(), reason: "printed a month later" });
    for (const fullNumber of [again.take(), again.take()]) {
      await admin.release({ prefix: "TILL", fullNumber }, { reason: "left over at the month's end" });
    }
    const month = firstOf(0).slice(0, 7);
    await admin.closePeriod("TILL", month, { mode: "hard", reason: "month's end" });
    const summary = await fetch(`${cluster.rest(1)}/api/v1/summary/TILL?period=${month}`, {
      headers: { "x-api-key": ADMIN_KEY },
    });
    t.match(await summary.json(), { months: [{ scope_key: "site=7", total: 9, cancelled: 2 }, { total: 1 }] });
  });
});
