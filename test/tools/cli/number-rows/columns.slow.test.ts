import pg from "pg";
import type { Books } from "../../../docs/afterwards/books.js";
import { tableTests } from "./harness.js";

const test = tableTests("the command takes the table's own names");

/** Its `id`, `number` and `site` aren't what the command means by them. */
const SALES = `DROP TABLE IF EXISTS sales CASCADE; CREATE TABLE sales (
  id serial, number int DEFAULT 7, site int, uuid varchar(36) DEFAULT gen_random_uuid(), series text DEFAULT 'INV',
  "invoiceNo" text, issued_at timestamp DEFAULT now(), day date, updated_at timestamptz DEFAULT '2020-01-01')`;
const COLUMNS = "id=uuid,number=invoiceNo,final_at=issued_at,dated=day,site=";

/** guard-command.slow.test.ts has these options with a guard. */
function numberSales(books: Books, ...options: readonly string[]) {
  return books.command("number-rows", "sales", "--once", "--unguarded", ...options);
}

test("--columns maps the roles, and leaves the other columns alone", async (t, books) => {
  await books.db.query(`${SALES}; INSERT INTO sales (issued_at) VALUES (now()), (NULL)`);
  const stderr =
    "numbering sales, with the columns uuid (id), series (prefix), invoiceNo (number), issued_at (final_at), day (dated)\n";
  t.match(await numberSales(books, "--columns", COLUMNS, "--columns", "prefix=series"), { code: 0, stderr });
  const [final, draft] = (await books.db.query("SELECT * FROM sales ORDER BY id")).rows;
  t.same((await books.folio.find("INV", final.uuid))?.fullNumbers, [final.invoiceNo]);
  t.not(final.day, null);
  t.same([final.number, final.updated_at, draft.invoiceNo], [7, draft.updated_at, null]);
});

test("a name stays a name, and a scope column is sent in its role", async (t, books) => {
  await books.folio.updateConfig("SHOP", { template: "{SITE}/{SEQ:1}", scope: "site" });
  const names = { id: "select", prefix: "t", number: 'no"; --', final_at: "$1", dated: "it's", site: "a=b" };
  const [id, prefix, number, finalAt, dated, site] = Object.values(names).map(pg.escapeIdentifier);
  await books.db.query(`DROP TABLE IF EXISTS sales; CREATE TABLE sales AS SELECT gen_random_uuid() AS ${id},
    'SHOP' AS ${prefix}, '' AS ${number}, now() AS ${finalAt}, NULL::date AS ${dated}, 'SG' AS ${site}, now() AS "Last Change"`);
  const pairs = Object.entries(names).map((pair) => pair.join("="));
  t.has(await numberSales(books, "--columns", pairs.join(), "--touch", "Last Change"), { code: 0 });
  t.same((await books.db.query(`SELECT ${number} AS number FROM sales`)).rows, [{ number: "SG/1" }]);
});

test("--prefix numbers a table with one sequence, and still checks its latest number", async (t, books) => {
  await books.db.query(`${SALES}; ALTER TABLE sales ADD prefix text DEFAULT 'Dr'; INSERT INTO sales DEFAULT VALUES`);
  const run = () => numberSales(books, "--prefix", "INV", "--columns", `${COLUMNS},prefix=`);
  t.match(await run(), { code: 0, stdout: '"numbered": 1', stderr: "numbering sales from INV, with" });
  await books.db.query(`INSERT INTO sales (uuid, "invoiceNo") VALUES ('paper', 'P-1'), (DEFAULT, NULL), (NULL, NULL)`);
  const { code, stderr } = await run();
  t.equal(code, 4);
  t.match(stderr, "Folio doesn't know the table's number P-1 (uuid paper)");
  t.match(stderr, "it has no uuid");
});

const MISTAKES = {
  "--columns id": "It must be pairs such as id=uuid",
  "--columns total=sum": "each for one of id, prefix, number",
  "--columns id=uuid --columns id=id": "It names id twice",
  "--columns dated=": "The column for dated can't be left out",
  "--prefix IN'V": "It must be a sequence's prefix",
  [`--columns ${COLUMNS}`]: "prefix must be text or character varying, but is missing",
  [`--columns ${COLUMNS},prefix=`]: "leaving out the prefix column needs --prefix",
  [`--columns ${COLUMNS},prefix=series --prefix INV`]: "--prefix can't be used beside the prefix column series",
  [`--columns ${COLUMNS},prefix=invoiceNo`]: "invoiceNo can't be both prefix and number",
  [`--columns ${COLUMNS.replace("site=", "prefix=site")}`]: "both prefix and site (leave one out with --columns site=)",
  [`--columns ${COLUMNS.toLowerCase()} --prefix INV`]: /invoiceno \(number\) must be .*, but is missing/,
  [`--columns ${COLUMNS.replace("day", "updated_at")} --prefix INV`]: "updated_at (dated) must be date",
  [`--columns ${COLUMNS},partition=till --prefix INV`]: /till \(partition\) must be .*, but is missing/,
  [`--columns ${COLUMNS} --prefix INV --touch issued_at`]: "issued_at can't be both final_at and --touch",
  [`--columns ${COLUMNS} --prefix INV --touch series`]: "series (--touch) must be timestamp",
};

test("a mistake in these options ends the command before its first draw", async (t, books) => {
  await books.db.query(`${SALES}; INSERT INTO sales (uuid) VALUES ('first')`);
  for (const [options, stderr] of Object.entries(MISTAKES)) {
    t.match(await numberSales(books, ...options.split(" ")), { code: 2, stderr }, options);
  }
  const stderr = "--prefix can't be used beside the prefix column prefix";
  t.match(await books.command("number-rows", "invoices", "--prefix", "INV"), { code: 2, stderr });
  t.equal(await books.folio.find("INV", "first"), undefined);
});

const TOUCHING = ["--columns", COLUMNS, "--prefix", "INV", "--touch", "updated_at"];

for (const type of ["timestamptz", "timestamp"]) {
  test(`--touch sets a ${type} to the time of saving, whatever the session's time zone`, async (t, books) => {
    await books.db.query(`${SALES}; ALTER TABLE sales ALTER updated_at TYPE ${type};
      INSERT INTO sales (issued_at, updated_at) VALUES (now(), DEFAULT), (now(), NULL), (NULL, DEFAULT)`);
    const seconds = async (value: string) =>
      (await books.db.query(`SELECT extract(epoch FROM ${value})::float AS time FROM sales ORDER BY id`)).rows.map(
        ({ time }) => time,
      );
    const [before] = await seconds("now()");
    process.env["PGOPTIONS"] = "-c TimeZone=Asia/Tokyo";
    t.teardown(() => delete process.env["PGOPTIONS"]);
    t.has(await numberSales(books, ...TOUCHING), { code: 0 });
    const [after] = await seconds("now()");
    const isTouched = (await seconds("updated_at")).map((time) => time >= before && time <= after);
    t.same(isTouched, [true, true, false]);
  });
}

test("--touch changes a column of whole seconds that already has this second", async (t, books) => {
  // One of these rows has the second in which the numbers are saved.
  await books.db.query(`${SALES}; ALTER TABLE sales ALTER updated_at TYPE timestamp(0), ADD earlier timestamp(0);
    INSERT INTO sales (updated_at) SELECT now() AT TIME ZONE 'UTC' + n * interval '1 s' FROM generate_series(0, 100) n;
    UPDATE sales SET earlier = updated_at`);
  t.has(await numberSales(books, ...TOUCHING), { code: 0 });
  t.same((await books.db.query("SELECT id FROM sales WHERE updated_at = earlier")).rows, []);
});

test("--touch needs its own grant before the first draw", async (t, books) => {
  await books.db.query(`${SALES}; INSERT INTO sales (uuid) VALUES ('ungranted');
    CREATE ROLE limited LOGIN; GRANT SELECT, UPDATE ("invoiceNo", day) ON sales TO limited`);
  process.env["PGUSER"] = "limited";
  t.teardown(() => Object.assign(process.env, { PGUSER: books.server.user }));
  t.match(await numberSales(books, ...TOUCHING), { code: 2, stderr: "permission denied" });
  t.equal(await books.folio.find("INV", "ungranted"), undefined);
});
