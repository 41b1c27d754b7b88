import { writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Test } from "tap";
import { FolioRestClient } from "../../../../src/client/rest/client.js";
import { PAUSE, refusalFields } from "../../../../src/server/api/schema/next-refusal.js";
import type { Api } from "../../../../src/tools/api-calls/calls.js";
import { byName } from "../../../../src/tools/cli/base/connection.js";
import { Database } from "../../../../src/tools/number-rows/database.js";
import { readDatabaseSettings } from "../../../../src/tools/number-rows/database-settings.js";
import { dryRun as checkTable } from "../../../../src/tools/number-rows/dry-run.js";
import { ADMIN_KEY } from "../../../cluster/harness/real-cluster.js";
import { WAIT_MS } from "../../../cluster/harness/wait.js";
import { type Books, FORMAT } from "../../../docs/afterwards/books.js";
import { yearsAgo } from "../../../support/clock.js";
import { folio } from "../harness/command-line.js";
import { commitMany, tableTests } from "./harness.js";

const YEAR = yearsAgo(1);
const test = tableTests("--dry-run shows what a start would do");

async function dryRun(books: Books, table = "invoices", ...options: readonly string[]) {
  const { code, stdout } = await books.command("number-rows", table, "--dry-run", ...options);
  return { code, ...JSON.parse(stdout) };
}

test("it counts each prefix's waiting rows, and draws and writes nothing", async (t, books) => {
  await books.folio.updateConfig("EACH", { ...FORMAT, perTenant: true, tenantRequired: false });
  await books.db.query(`CREATE TABLE changes (at timestamptz);
    CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN INSERT INTO changes VALUES (now()); RETURN NULL; END $$;
    CREATE TRIGGER note AFTER UPDATE ON invoices EXECUTE FUNCTION note();
    INSERT INTO invoices (prefix, dated) VALUES ('INV', '1999-01-01'), ('QUOTE', NULL)`);
  await commitMany(books, 2, "INV", `${YEAR}-03-01`);
  const ids = [await books.commit("INV", `${YEAR}-12-31`), await books.commit(), await books.commit("IVN")];
  await books.commit("acme:EACH");
  const { code, sequences, missing_indexes } = await dryRun(books);
  t.same([code, missing_indexes], [0, []]);
  const found = Object.fromEntries(sequences.map((one: { prefix: string }) => [one.prefix, one]));
  t.same(Object.keys(found).sort(), ["INV", "IVN", "acme:EACH"]);
  t.has(found["INV"], { waiting: 4, earliest_date: `${YEAR}-03-01`, latest_date: `${YEAR}-12-31`, undated: 1 });
  t.has(found["INV"], { exists: true, would_stop: false, problem: null });
  t.has(found["IVN"], { waiting: 1, earliest_date: null, exists: false });
  t.has(found["acme:EACH"], { exists: true }, "a tenant that has yet to draw has the shared definition");
  t.has((await dryRun(books)).sequences, sequences, "it created no sequence");
  t.equal(await books.folio.find("INV", String(ids[0])), undefined);
  t.same((await books.db.query("SELECT FROM changes UNION ALL SELECT FROM invoices WHERE number <> ''")).rows, []);
});

test("it fails while a waiting row lacks its tenant, or that tenant was never added", async (t, books) => {
  await books.folio.updateConfig("SHARED", { ...FORMAT, perTenant: true });
  await books.commit("acme:SHARED");
  const { stdout: key } = await books.command(
    "keys",
    "create",
    "tenants",
    "--role",
    "drawer",
    "--prefixes",
    "*:SHARED",
    "--yes",
  );
  const asDrawer = { ...books.env, FOLIO_API_KEY: JSON.parse(key).key };
  for (const env of [books.env, asDrawer]) {
    const { code, stdout } = await folio(["number-rows", "invoices", "--dry-run"], env);
    t.match([code, JSON.parse(stdout).sequences], [4, [{ exists: false, problem: "folio tenants add acme" }]]);
  }
  t.notMatch(await notesOf(books), "Define it with folio config set,");
  t.has(await books.command("tenants", "add", "acme"), { code: 0 });
  t.has(await dryRun(books), { code: 0, sequences: [{ exists: true }] });
  await books.commit("SHARED");
  t.match((await dryRun(books)).sequences[0], { prefix: "SHARED", exists: true, problem: "acme:SHARED" });
});

test("it doesn't pass while the pause after a restore hides the next numbers", async (t, books) => {
  await goLive(books, "PAUSED", { template: "P-{SEQ:1}" });
  await insertOlder(books, "PAUSED", "P-2");
  const database = new Database(() => readDatabaseSettings(process.env), WAIT_MS);
  t.teardown(() => database.close());
  const running = byName(new FolioRestClient({ servers: [books.cluster.rest(1)], apiKey: ADMIN_KEY }));
  const paused: Api = {
    call: async (name, request, options) => {
      const response = await running.call(name, request, options);
      if (name !== "previewNumbers") return response;
      return Object.assign(response as never, { count: 0, full_numbers: [], ...refusalFields(PAUSE) });
    },
  };
  t.has(await checkTable(database, running, { name: "invoices" }), { sequences: [{ could_repeat: ["P-2"] }] });
  await t.rejects(checkTable(database, paused, { name: "invoices" }), { exitCode: 6, message: /can't be checked yet/ });
});

test("it shows a sequence that would stop, even if no row is waiting yet", async (t, books) => {
  await books.commit();
  await books.numberOnce();
  const insert = "INSERT INTO invoices (prefix, final_at, number) VALUES ('OLD', now(), 'R-7') RETURNING id";
  const [{ id }] = (await books.db.query(insert)).rows;
  const { code, sequences } = await dryRun(books);
  t.equal(code, 4);
  t.match(sequences, [
    { prefix: "INV", waiting: 0, latest_number: /^INV/, would_stop: false, unknown_numbers: [] },
    { prefix: "OLD", waiting: 0, would_stop: true, problem: `Folio doesn't know the table's number R-7 (id ${id})` },
  ]);
  const shown = await books.command("number-rows", "invoices", "--dry-run", "-o", "table");
  t.match(shown.stdout, /OLD would draw nothing: .*R-7.*never imported.*nothing was drawn or written/s);
  const csv = await books.command("number-rows", "invoices", "--dry-run", "-o", "csv");
  t.match(csv.stdout, "prefix,waiting,earliest_date,latest_date,undated,exists,would_stop,latest_number,problem");
  t.match(csv.stderr, "OLD would draw nothing");
});

test("it shows provisional numbers, also those that don't stop the sequence", async (t, books) => {
  await books.commit();
  await books.numberOnce();
  await books.db.query(`INSERT INTO invoices (prefix, final_at, number)
    VALUES ('INV', NULL, 'DRAFT-3'), ('INV', NULL, 'DRAFT-4'), ('INV', now() - interval '1 day', 'DRAFT-12')`);
  const unknown_numbers = [{ example: "DRAFT-4", rows: 3, drafts: 2 }];
  t.has(await dryRun(books), { code: 0, sequences: [{ would_stop: false, unknown_numbers }] });
  const { stdout } = await books.command("number-rows", "invoices", "--dry-run", "-o", "table");
  t.match(stdout, /INV: Folio doesn't know DRAFT-4 .*Clear provisional numbers/s);
});

/** Imports numbers into a sequence, and inserts them as its latest rows. */
async function takeOver(t: Test, books: Books, prefix: string, ...numbers: readonly string[]) {
  const list = join(books.folder, "old.csv");
  writeFileSync(list, `full_number\n${numbers.join("\n")}\n`);
  t.has(await books.command("import", prefix, list, "--write", "--reason", "numbered before Folio"), { code: 0 });
  await books.db.query("INSERT INTO invoices (prefix, final_at, number) SELECT $1, now(), unnest($2::text[])", [
    prefix,
    numbers,
  ]);
}

/** Inserts final rows that aren't the latest, so that they don't stop their sequence. */
function insertOlder({ db }: Books, prefix: string, ...numbers: readonly string[]) {
  const insert = "INSERT INTO invoices (prefix, final_at, number) SELECT $1, '2019-05-01', unnest($2::text[])";
  return db.query(insert, [prefix, numbers]);
}

const notesOf = async (books: Books) =>
  (await books.command("number-rows", "invoices", "--dry-run", "-o", "table")).stdout;

test("it passes an old format on a final row, and never advises clearing that number", async (t, books) => {
  await books.commit();
  await books.numberOnce();
  await insertOlder(books, "INV", "R-1041");
  const unknown_numbers = [{ example: "R-1041", final_example: "R-1041", draft_example: null }];
  t.has(await dryRun(books), { code: 0, sequences: [{ could_repeat: [], unknown_numbers }] });
  const notes = await notesOf(books);
  t.match(notes, /doesn't know R-1041.*keep it.*wrong cluster.*restored.*never imported.*older format/s);
  t.notMatch(notes, /clear/i);

  await books.db.query("INSERT INTO invoices (prefix, number) VALUES ('INV', 'DRAFT-3')");
  t.match(await notesOf(books), /^DRAFT-3 is on a row that isn't final\. Clear provisional numbers of drafts/m);
});

test("it counts the numbers that Folio doesn't know, and not the known ones of the same shape", async (t, books) => {
  await goLive(books, "COUNT", { template: "C-{SEQ:4}" });
  await commitMany(books, 150, "COUNT");
  await books.numberOnce();
  await insertOlder(books, "COUNT", "C-0900", ...Array.from({ length: 101 }, (_, place) => `R-${1000 + place}`));
  const notes = await notesOf(books);
  t.match(notes, "doesn't know C-0900 (rows with such a number: 1)");
  t.match(notes, "doesn't know R-1100 (rows with such a number: at least 100)");
});

test("it doesn't advise clearing a number that Folio knows, on a row that isn't final", async (t, books) => {
  await books.folio.updateConfig("KNOWN", { template: "K-{SEQ:1}" });
  await takeOver(t, books, "KNOWN", "K-2");
  await books.db.query("INSERT INTO invoices (prefix, number) VALUES ('KNOWN', $1)", [
    (await books.folio.next("KNOWN")).fullNumber,
  ]);
  await insertOlder(books, "KNOWN", "K-4");
  const notes = await notesOf(books);
  t.match(notes, "doesn't know K-4");
  t.notMatch(notes, /clear/i);
});

test("it exits with 4 if an import missed the highest number, although that isn't the latest row's", async (t, books) => {
  await books.folio.updateConfig("MISSED", { template: "M-{SEQ:1}" });
  await takeOver(t, books, "MISSED", "M-8", "M-9");
  // The highest is neither the last row nor the last as text, and comes after the first rows that are fetched.
  await insertOlder(books, "MISSED", ...Array.from({ length: 10_000 }, (_, place) => `R-${place}`), "M-10", "M-7");
  t.has(await dryRun(books), { code: 4, sequences: [{ would_stop: false, problem: null, could_repeat: ["M-10"] }] });
  t.match(await notesOf(books), /MISSED could draw a number that the table already has: M-10\..*import them/s);
  t.has(await books.command("reset", "MISSED", "M-20", "--reason", "above the old numbers"), { code: 0 });
  t.has(await dryRun(books), { code: 0 }, "it passes once the counter is past that number");
});

test("it checks the counter of each year and site, unless the year is closed for good", async (t, books) => {
  await books.folio.updateConfig("SITES", { template: "{SITE}-{YYYY}-{SEQ:4}", resetRule: "yearly", scope: "site" });
  await takeOver(t, books, "SITES", `A-${YEAR}-0001`, `A-${YEAR + 1}-0900`, `B-${YEAR + 1}-0001`);
  const [lastYear, otherSite] = [`A-${YEAR}-0002`, `B-${YEAR + 1}-0500`];
  await insertOlder(books, "SITES", lastYear, otherSite);
  t.has(await dryRun(books), { code: 4, sequences: [{ could_repeat: [lastYear, otherSite] }] });
  t.has(await books.command("close", "SITES", String(YEAR), "--hard", "--yes", "--folder", books.folder), { code: 0 });
  t.has(await dryRun(books), { code: 4, sequences: [{ could_repeat: [otherSite] }] });
});

/** Defines a sequence, and numbers one invoice in it. */
async function goLive(books: Books, prefix: string, definition: Parameters<Books["folio"]["updateConfig"]>[1]) {
  await books.folio.updateConfig(prefix, definition);
  await books.commit(prefix);
  await books.numberOnce();
}

test("an earlier year that was never imported can repeat a number, and each cure ends that", async (t, books) => {
  await goLive(books, "PAST", FORMAT);
  const numberOf = (yearsBefore: number) => `PAST${YEAR - yearsBefore}-0001`;
  const repeats = async (...numbers: readonly string[]) => {
    const { code, sequences } = await dryRun(books);
    t.same([code, sequences[0].could_repeat], [numbers.length > 0 ? 4 : 0, numbers]);
  };
  await insertOlder(books, "PAST", ...[20, 3, 2, 1, 0].map(numberOf));
  await repeats(...[3, 2, 1, 0].map(numberOf));
  t.match(await notesOf(books), /can't be left as it is.*Import.*folio reset PREFIX NUMBER --period.*--valid-from/s);

  const list = join(books.folder, "old.csv");
  writeFileSync(list, `full_number\n${numberOf(0)}\n`);
  t.has(await books.command("import", "PAST", list, "--write", "--reason", "numbered before Folio"), { code: 0 });
  const reset = ["reset", "PAST", numberOf(1), "--period", String(YEAR - 1), "--reason", "where the old system ended"];
  t.has(await books.command(...reset), { code: 0 });
  t.has(await books.command("config", "set", "PAST", "--valid-from", `${YEAR - 2}-01-01`), { code: 0 });
  await repeats(numberOf(2));

  await books.commit("PAST", `${YEAR - 2}-12-20`);
  t.match(await books.numberOnce(), { code: 4, stderr: `${numberOf(2)} can't be saved` }, "the warning was true");
});

test("if the counter never restarts, only a number whose date Folio accepts could repeat", async (t, books) => {
  await goLive(books, "ONE", { ...FORMAT, resetRule: "never" });
  await insertOlder(books, "ONE", `ONE${YEAR - 20}-0500`);
  t.has(await dryRun(books), { code: 0 });
  await insertOlder(books, "ONE", `ONE${YEAR + 1}-0005`);
  t.has(await dryRun(books), { code: 4, sequences: [{ could_repeat: [`ONE${YEAR + 1}-0005`] }] });
});

test("it passes the old rows of a sequence that now requires a tenant, or was deleted", async (t, books) => {
  for (const prefix of ["SPLIT", "GONE"]) await goLive(books, prefix, FORMAT);
  await insertOlder(books, "SPLIT", `SPLIT${YEAR}-0003`);
  t.has(await books.command("config", "set", "SPLIT", "--per-tenant", "--tenant-required"), { code: 0 });
  t.has(await books.command("number-rows", "invoices", "--dry-run"), { code: 0 });
  t.has(await books.command("config", "delete", "GONE", "--force", "--reason", "replaced"), { code: 0 });
  t.has(await books.command("number-rows", "invoices", "--dry-run"), { code: 0 });
});

test("it passes numbers in the sequence's format that its counter never reaches", async (t, books) => {
  await books.folio.updateConfig("ODD", { template: "O-{SEQ:4}", start: 101, step: 2, maximum: 999 });
  await books.commit("ODD");
  await books.numberOnce();
  await insertOlder(books, "ODD", "O-0099", "O-0998", "O-1001");
  t.has(await dryRun(books), { code: 0, sequences: [{ could_repeat: [] }] });
  await insertOlder(books, "ODD", "O-0997");
  t.has(await dryRun(books), { code: 4, sequences: [{ could_repeat: ["O-0997"] }] });
});

test("it reports a prefix that can't be numbered, and fails like a start", async (t, books) => {
  for (const prefix of ["", "..", "I N/V"]) await books.commit(prefix);
  const { code, sequences } = await dryRun(books);
  t.equal(code, 4);
  t.match(sequences, [{ problem: "these rows have no prefix" }, { problem: /prefix/ }, { problem: /prefix/ }]);
  t.match(await books.command("number-rows", "invoices", "--dry-run", "--touch", "x"), { code: 2, stderr: "missing" });
});

const SALES = `DROP TABLE IF EXISTS sales CASCADE;
  CREATE TABLE sales (uuid uuid, series varchar(9), "invoiceNo" varchar(30), final_at timestamptz, dated date)`;
const NAMES = ["--unguarded", "--columns", "id=uuid,prefix=series,number=invoiceNo"];
const [BY_ID, UNIQUE, WAITING, LATEST] = [
  "CREATE UNIQUE INDEX ON sales (uuid);",
  `CREATE UNIQUE INDEX ON sales (series, "invoiceNo") WHERE "invoiceNo" <> '';`,
  `CREATE INDEX ON sales (final_at, uuid) WHERE "invoiceNo" IS NULL OR "invoiceNo" = '';`,
  `CREATE INDEX ON sales (series, final_at, uuid) WHERE "invoiceNo" <> '';`,
];

test("it prints the missing indexes, and a start warns of them, but not for a view", async (t, books) => {
  await books.db.query(`${SALES}; CREATE VIEW renamed AS SELECT * FROM sales`);
  const warnings = async (table: string) => {
    const { stderr } = await books.command("number-rows", table, "--once", ...NAMES);
    return stderr.match(/(?<=^warning: sales lacks an index.*: )CREATE.*/gm) ?? [];
  };
  t.same((await dryRun(books, "sales", ...NAMES)).missing_indexes, [BY_ID, UNIQUE, WAITING, LATEST]);
  t.same(await warnings("sales"), [BY_ID, UNIQUE, WAITING, LATEST]);
  t.same([await warnings("renamed"), (await dryRun(books, "renamed", ...NAMES)).missing_indexes], [[], []]);
  await books.db.query([BY_ID, UNIQUE, WAITING, LATEST].join(""));
  t.same(await warnings("sales"), []);
});

const DJANGO = `NOT ("invoiceNo" = '' AND "invoiceNo" IS NOT NULL)`;
/** An index that replaces one of the usual ones, and whether it will do. */
const VARIANTS = [
  [UNIQUE, `CREATE UNIQUE INDEX ON sales ("invoiceNo")`, true],
  [UNIQUE, `CREATE INDEX ON sales (series, "invoiceNo")`, false],
  [UNIQUE, `CREATE UNIQUE INDEX ON sales ("invoiceNo", uuid)`, false],
  [UNIQUE, `CREATE UNIQUE INDEX ON sales (series, final_at) INCLUDE ("invoiceNo")`, false],
  [
    WAITING,
    `CREATE INDEX ON sales (final_at, uuid) WHERE final_at IS NOT NULL AND ("invoiceNo" = '' OR "invoiceNo" IS NULL)`,
    true,
  ],
  [WAITING, `CREATE INDEX ON sales (final_at); ${WAITING}`, true],
  [WAITING, `CREATE INDEX ON sales (final_at, uuid) WHERE "invoiceNo" IS NULL`, false],
  [WAITING, `CREATE INDEX ON sales (final_at, uuid) WHERE coalesce("invoiceNo", '') = ''`, false],
  [WAITING, "CREATE INDEX ON sales (final_at, uuid)", false],
  [LATEST, `CREATE INDEX ON sales (series, final_at, uuid) WHERE ${DJANGO}`, true],
  [LATEST, "CREATE INDEX ON sales (series, final_at, uuid)", true],
  [LATEST, "CREATE INDEX ON sales (series)", false],
] as const;

test("an index counts if PostgreSQL can use it, however it is written and whatever the statistics", async (t, books) => {
  const fill = `INSERT INTO sales SELECT gen_random_uuid(), 'INV', CASE WHEN n % 2 = 0 THEN n::text END,
    now() + n * interval '1 s' FROM generate_series(1, 2000) n; ANALYZE sales`;
  for (const [usual, variant, willDo] of VARIANTS) {
    const others = [BY_ID, UNIQUE, WAITING, LATEST].filter((index) => index !== usual);
    for (const statements of [`${SALES}; ${others.join("")} ${variant}`, fill]) {
      await books.db.query(statements);
      t.same((await dryRun(books, "sales", ...NAMES)).missing_indexes, willDo ? [] : [usual], variant);
    }
  }
});

test("the statements also work with --prefix, and on a partitioned table", async (t, books) => {
  const options = ["--unguarded", "--prefix", "INV", "--columns", "id=uuid,number=invoiceNo"];
  const partitioned = `${SALES} PARTITION BY RANGE (dated); CREATE TABLE sales_rest PARTITION OF sales DEFAULT;
    CREATE TABLE sales_old PARTITION OF sales FOR VALUES FROM (MINVALUE) TO ('2000-01-01')`;
  for (const [table, count] of [
    [SALES, 4],
    [partitioned, 3],
  ] as const) {
    await books.db.query(`${table}; INSERT INTO sales (uuid, final_at) VALUES (gen_random_uuid(), now())`);
    const { missing_indexes, sequences } = await dryRun(books, "sales", ...options);
    t.match([missing_indexes.length, sequences], [count, [{ prefix: "INV", waiting: 1 }]]);
    await books.db.query(missing_indexes.join(""));
    t.same((await dryRun(books, "sales", ...options)).missing_indexes, []);
  }
});
