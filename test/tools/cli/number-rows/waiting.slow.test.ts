import { FolioError } from "../../../../src/client/error.js";
import { FORMAT } from "../../../docs/afterwards/books.js";
import { blocksOf } from "../../../docs/page.js";
import { yearsAgo } from "../../../support/clock.js";
import { commitMany, holdOpen, SteppedCopy, tableTests, waitingIds } from "./harness.js";

const MINUTE_MS = 60_000;
const YEAR = yearsAgo(1);
const test = tableTests("rows that have to wait hold up no others", { AUTO_CREATE: "false" });

const ALLOW_SITE = "SET LOCAL folio.allow = site";
const CUSTOMERS = `CREATE TABLE IF NOT EXISTS customers AS SELECT id, 0 AS invoices FROM generate_series(0, 1) id;
  ALTER TABLE invoices ADD customer int DEFAULT 0;
  CREATE OR REPLACE FUNCTION count_invoice() RETURNS trigger LANGUAGE plpgsql AS
    $$ BEGIN UPDATE customers SET invoices = invoices + 1 WHERE id = NEW.customer; RETURN NEW; END $$;
  CREATE TRIGGER count_invoice AFTER UPDATE OF number ON invoices FOR EACH ROW EXECUTE FUNCTION count_invoice()`;

test("locked rows wait alone, share a line a minute, and are numbered soon after", async (t, books) => {
  const locked = await commitMany(books, 70);
  const unlock = await holdOpen(t, "SELECT FROM invoices FOR UPDATE");
  await books.commit();
  const copy = new SteppedCopy(t, books);
  t.match(await copy.catchUp(), [RegExp(`^70 rows are waiting, such as ${locked[0]}: it drew INV\\S+, but is locked`)]);
  t.same(await waitingIds(books), locked);
  copy.calls.length = 0;
  const lines: string[] = [];
  for (let second = 1; second <= 70; second++) lines.push(...(await copy.after(1000)));
  t.equal(lines.length, 1, "a row that stays locked is logged again after a minute");
  t.ok(copy.calls.length < 50, `their retries stay under a limit of 60 calls a minute: ${copy.calls.length}`);
  await unlock();
  await copy.after(3000);
  t.same(await waitingIds(books), []);
});

test("a row is numbered while an open transaction adds a payment for it", async (t, books) => {
  const id = await books.commit();
  await books.db.query("CREATE TABLE payments (invoice uuid REFERENCES invoices)");
  await holdOpen(t, `INSERT INTO payments VALUES ('${id}')`);
  t.has(await books.numberOnce(), { code: 0 });
});

test("if a trigger needs a locked row of another table, only that invoice waits", async (t, books) => {
  await books.db.query(CUSTOMERS);
  const ids = await commitMany(books, 5);
  await books.db.query(`SET LOCAL folio.allow = customer; UPDATE invoices SET customer = 1 WHERE id = '${ids[2]}'`);
  const unlock = await holdOpen(t, "SELECT FROM customers WHERE id = 1 FOR UPDATE");
  const copy = new SteppedCopy(t, books);
  t.match(await copy.catchUp(), [`1 row is waiting, ${ids[2]}: it drew INV`]);
  t.same(await waitingIds(books), [ids[2]]);
  await unlock();
  await copy.after(3000);
  t.same(await waitingIds(books), []);
});

const OBSTACLES = {
  "a check fails": ["ALTER TABLE invoices ADD CONSTRAINT broken CHECK (number IS NULL OR id <> 'ID')", '"broken"'],
  "a deferred constraint fails": [
    `CREATE FUNCTION refuse() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RAISE 'not today'; END $$;
     CREATE CONSTRAINT TRIGGER refuse AFTER UPDATE ON invoices INITIALLY DEFERRED
       FOR EACH ROW WHEN (NEW.id = 'ID') EXECUTE FUNCTION refuse()`,
    "not today",
  ],
  "a trigger drops the number": [
    `CREATE FUNCTION erase() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN NEW.number = NULL; RETURN NEW; END $$;
     CREATE TRIGGER erase BEFORE UPDATE ON invoices FOR EACH ROW WHEN (NEW.id = 'ID') EXECUTE FUNCTION erase()`,
    "a trigger or rule changed",
  ],
} as const;

for (const [name, [statements, reason]] of Object.entries(OBSTACLES)) {
  test(`if ${name} for one row, only that row waits`, async (t, books) => {
    const [, broken = ""] = await commitMany(books, 5);
    await books.db.query(statements.replace("'ID'", `'${broken}'`));
    const { code, stdout, stderr } = await books.numberOnce();
    t.same([code, JSON.parse(stdout)], [4, { numbered: 4, waiting: 1 }]);
    t.match(stderr, new RegExp(`1 row is waiting, ${broken}: INV\\S+ can't be saved: .*${reason}`));
  });
}

test("rejected rows wait alone, with a line for each cause, until they are repaired", async (t, books) => {
  await books.db.query("ALTER TABLE invoices ADD site text");
  const tooOld = [...(await commitMany(books, 3, "INV", "1999-01-01")), await books.commit("INV", "1999-01-02")];
  const endless = await books.commit("INV", "infinity");
  const [badSite] = await commitMany(books, 3);
  await books.db.query(`${ALLOW_SITE}; UPDATE invoices SET site = repeat('x', 2000000) WHERE id = '${badSite}'`);
  const mistyped = await books.commit("IVN");
  await books.commit("INV", `${YEAR}-05-01`);
  const copy = new SteppedCopy(t, books);
  const lines = await copy.catchUp();
  t.same(await waitingIds(books), [...tooOld, endless, badSite, mistyped]);
  t.equal(lines.length, 4);
  t.match(lines.join("\n"), new RegExp(`^4 rows are waiting, such as ${tooOld[0]}: .*1999-01-01`, "m"));
  t.match(lines.join("\n"), `1 row is waiting, ${endless}: document_date must be`);
  t.match(lines.join("\n"), `1 row is waiting, ${mistyped}: Folio rejects IVN: `);

  copy.calls.length = 0;
  t.same([await copy.after(MINUTE_MS - 1), copy.calls], [[], []], "for a minute, they are neither tried nor logged");
  t.equal((await copy.after(1)).length, 4, "then they are");

  const repair = blocksOf("docs/reference/documents.md", "sql").join("");
  await books.db.query(repair.replace(/(?<=id = ')[^']+/, mistyped));
  await books.db.query(`${ALLOW_SITE}; UPDATE invoices SET dated = NULL, site = NULL WHERE number IS NULL`);
  t.same([await copy.after(MINUTE_MS), await waitingIds(books)], [[], []]);
});

test("a suspended tenant is set aside as a whole, for a few calls", async (t, books) => {
  await books.folio.updateConfig("SALE", { ...FORMAT, perTenant: true });
  await books.folio.addTenant("acme");
  await books.folio.suspendTenant("acme", { reason: "unpaid bills" });
  await commitMany(books, 2500, "acme:SALE");
  const healthy = await books.commit();
  const copy = new SteppedCopy(t, books);
  t.match(await copy.catchUp(), [/^2500 rows are waiting, such as \S+: Folio rejects acme:SALE: .* is suspended/]);
  t.same(copy.calls, ["getCluster", "numberDocuments", "drawNumber", "numberDocuments"]);
  t.not((await books.invoice(healthy))?.number, null);
  await books.folio.resumeTenant("acme", { reason: "paid" });
  await copy.after(MINUTE_MS);
  t.same(await waitingIds(books), []);
});

test("many rejected sequences neither flood the log nor use up a rate limit", async (t, books) => {
  await books.db.query(
    `INSERT INTO invoices (prefix, final_at) SELECT 'NO' || n, now() FROM generate_series(1, 100) n`,
  );
  const healthy = await books.commit();
  const copy = new SteppedCopy(t, books);
  copy.beforeCall = () => {
    if (copy.calls.length > 60) throw new FolioError("RATE_LIMIT_EXCEEDED", "too many calls");
  };
  let minutes = 0;
  for (; minutes < 10 && (await waitingIds(books)).includes(healthy); minutes++) {
    await copy.catchUp().catch(() => undefined);
    copy.calls.length = 0;
    copy.nowMs += MINUTE_MS;
  }
  t.ok(minutes < 10, `the healthy invoice has its number after ${minutes} minutes`);
  t.equal(copy.lines.length, 21, "20 causes, and the rest");
  t.match(copy.lines.at(-1), /^80 rows are waiting, .*the first of 80 further causes/);

  copy.beforeCall = () => undefined;
  await copy.after(0);
  await books.db.query("INSERT INTO invoices (prefix, final_at, number) VALUES ('INV', now(), 'UNKNOWN')");
  await books.commit();
  const lines = [...(await copy.after(15_000)), ...(await copy.after(45_000))];
  t.match(lines.join("\n"), "doesn't know the table's number UNKNOWN", "a sequence that stops still gets a line");
});

test("an id that matches several rows waits, and so does a row without an id or a prefix", async (t, books) => {
  await books.db.query(
    `ALTER TABLE invoices DROP CONSTRAINT invoices_pkey, ALTER id DROP NOT NULL, ALTER prefix DROP NOT NULL`,
  );
  const [numbered] = await commitMany(books, 1);
  await books.numberOnce();
  const [twice] = await commitMany(books, 2);
  await books.db.query(`INSERT INTO invoices (id, prefix, final_at) VALUES
    ('${numbered}', 'INV', now()), ('${twice}', 'INV', now()), (NULL, 'INV', now()), (gen_random_uuid(), NULL, now())`);
  const { stdout, stderr } = await books.numberOnce();
  t.same(JSON.parse(stdout), { numbered: 1, waiting: 5 });
  t.match(stderr, `3 rows are waiting, such as ${twice}: its id matches several rows`);
  t.match(stderr, "1 row is waiting, (no id): it has no id");
  t.match(stderr, "Folio rejects : prefix must be");
  t.equal(await books.folio.find("INV", String(twice)), undefined, "nothing is drawn for the repeated id");
});

test("a row whose date changed after its draw keeps that date, and waits", async (t, books) => {
  const id = await books.commit("INV", `${YEAR}-12-30`);
  const { fullNumber } = await books.folio.next("INV", { documentRef: id, documentDate: `${YEAR}-12-31` });
  const stderr = `${id}: it was changed after it drew ${fullNumber}, dated ${YEAR}-12-31`;
  t.match(await books.numberOnce(), { code: 4, stderr });
  t.has(await books.invoice(id), { number: null, dated: `${YEAR}-12-30` });
});

test("the log names a number that was drawn for a stale row", async (t, books) => {
  const recipe = await books.load(t);
  const [cancelled = "", faster = ""] = await commitMany(books, 3);
  const copy = new SteppedCopy(t, books);
  copy.beforeFirstDraw(async () => {
    await recipe.numberInvoice(faster);
    await books.folio.void({ prefix: "INV", fullNumber: await recipe.numberInvoice(cancelled) }, { reason: "wrong" });
  });
  const lines = await copy.catchUp();
  const [unused] = (await books.folio.find("INV", cancelled))?.fullNumbers ?? [];
  const { number } = (await books.invoice(cancelled)) ?? {};
  t.match(lines, [`1 number is unused, ${unused} of INV, drawn for ${cancelled}, which has the number ${number}.`]);
  t.same(await waitingIds(books), []);
});

test("a row that is deleted or moved after it was read doesn't get the number", async (t, books) => {
  await books.folio.updateConfig("CN", FORMAT);
  const [deleted, moved = ""] = await commitMany(books, 2);
  const copy = new SteppedCopy(t, books);
  copy.beforeFirstDraw(() =>
    books.db.query(`SET LOCAL folio.allow = 'DELETE, prefix';
      DELETE FROM invoices WHERE id = '${deleted}'; UPDATE invoices SET prefix = 'CN'`),
  );
  t.match(await copy.catchUp(), [/^2 numbers are unused, such as INV/]);
  await copy.catchUp();
  t.match(await books.invoice(moved), { number: /^CN/ });
});

for (const role of ["site", "partition", "document_type"]) {
  test(`a row whose ${role} changed after it was read doesn't get the number`, async (t, books) => {
    await books.db.query(`ALTER TABLE invoices ADD ${role} text DEFAULT 'A'`);
    const [changed] = await commitMany(books, 2);
    const copy = new SteppedCopy(t, books);
    copy.beforeFirstDraw(() =>
      books.db.query(`SET LOCAL folio.allow = '${role}'; UPDATE invoices SET ${role} = 'B' WHERE id = '${changed}'`),
    );
    t.match(await copy.catchUp(), [`1 row is waiting, ${changed}: it was changed after it drew INV`]);
    t.same(await waitingIds(books), [changed]);
  });
}

test("a chronological sequence numbers a page by date, and a rejection holds back no other", async (t, books) => {
  await books.folio.updateConfig("ORDER", { ...FORMAT, resetRule: "never", template: "O{SEQ:1}", chronological: true });
  await books.folio.next("ORDER", { documentDate: `${YEAR}-03-01` });
  const ahead = (await books.db.query("SELECT (current_date + 5)::text AS day")).rows[0].day;
  const ids: string[] = [];
  for (const dated of [ahead, null, `${YEAR}-05-02`, `${YEAR}-05-01`, `${YEAR}-02-01`, `${YEAR}-02-02`]) {
    ids.push(await books.commit("ORDER", dated));
  }
  t.match(await books.numberOnce(), { code: 4, stderr: `2 rows are waiting, such as ${ids[4]}` });
  const numbers = await Promise.all(ids.map(async (id) => (await books.invoice(id))?.number));
  t.same(numbers, ["O5", "O4", "O3", "O2", null, null]);
});

test("an outage doesn't keep the next page from being sorted by date", async (t, books) => {
  await books.folio.updateConfig("LATE", { template: "L{SEQ:1}", chronological: true });
  const ids = [await books.commit("LATE", `${YEAR}-05-02`), await books.commit("LATE", `${YEAR}-05-01`)];
  const copy = new SteppedCopy(t, books);
  copy.beforeCall = (name) => {
    if (name === "numberDocuments") throw new FolioError("OUTCOME_UNKNOWN", "no answer");
  };
  for (let attempt = 0; attempt < 8; attempt++) await copy.numbering.step().catch(() => undefined);
  copy.beforeCall = () => undefined;
  await copy.catchUp();
  t.same(await Promise.all(ids.map(async (id) => (await books.invoice(id))?.number)), ["L2", "L1"]);
});

test("rows that are rejected for many different dates take only a few calls", async (t, books) => {
  await books.db.query(`INSERT INTO invoices (prefix, final_at, dated)
    SELECT 'INV', now(), date '1999-01-01' + n FROM generate_series(1, 200) n`);
  await books.commit();
  const copy = new SteppedCopy(t, books);
  t.match(await copy.catchUp(), [/^200 rows are waiting/]);
  t.same([copy.numbering.numbered, copy.calls.length], [1, 5]);
});

test("a text id that is another row's UUID in capitals waits, since Folio takes them for one", async (t, books) => {
  await books.db.query("ALTER TABLE invoices ALTER id TYPE text; DROP INDEX invoices_numbered");
  await books.commit();
  await books.numberOnce();
  await books.db.query("INSERT INTO invoices (id, prefix, final_at) SELECT upper(id), prefix, now() FROM invoices");
  t.match(await books.numberOnce(), { code: 4, stderr: "its id matches several rows" });
});

test("--once leaves the rows that come after its start", async (t, books) => {
  await commitMany(books, 1001);
  const copy = new SteppedCopy(t, books);
  copy.beforeFirstDraw(() => books.commit());
  t.equal(await copy.numbering.runOnce(), 0);
  t.same([copy.numbering.numbered, (await waitingIds(books)).length], [1001, 1]);
});

test("the dry run fails while a waiting row's sequence isn't defined", async (t, books) => {
  await books.commit("INVOCE");
  const { code, stdout } = await books.command("number-rows", "invoices", "--dry-run");
  t.equal(code, 4);
  t.match(JSON.parse(stdout).sequences, [{ prefix: "INVOCE", exists: false, problem: /folio config set INVOCE/ }]);
});
