import type pg from "pg";
import t from "tap";
import type { FolioClient, FolioTransactions, Settlement, SettleOptions } from "../../src/client/index.js";
import { ANY_TIME } from "../client/transactions/desk.js";
import { ADMIN_KEY, DEFAULT_CREATION, inProcessCluster } from "../cluster/harness/real-cluster.js";
import { openClient } from "../support/client.js";
import { yearsAgo } from "../support/clock.js";
import { postgres, withoutPostgres } from "../support/postgres.js";
import { blocksOf, exampleOf, programOf } from "./page.js";

const BLOCKS = blocksOf("docs/transactions.md", "ts");
const HOOKS = BLOCKS.find((block) => block.includes("transactions.begin()")) ?? "";
const EXAMPLE = exampleOf("drizzle-invoice.mts");

/** The exports of drizzle-invoice.mts, and the page's code for hooks as a function. */
interface Program {
  readonly folio: FolioClient;
  readonly db: { readonly $client: pg.Pool };
  readonly checks: { readonly $client: pg.Pool };
  readonly transactions: FolioTransactions;
  createInvoice(amount: string, dated: string): Promise<string>;
  settleInvoices(options?: SettleOptions): Promise<Settlement>;
  withHooks(client: pg.PoolClient, amount: string): Promise<void>;
}

t.test("the page on transactions matches the example source code exactly", async (t) => {
  const shown = BLOCKS.filter((block) => block !== HOOKS);
  t.same([shown.length, shown.filter((block) => !EXAMPLE.includes(block))], [3, []]);
});

t.test("the page's code for Drizzle and for hooks works", { skip: withoutPostgres() }, async (t) => {
  const [cluster, server] = await Promise.all([inProcessCluster(t, { env: DEFAULT_CREATION }), postgres(t)]);
  const addresses = cluster.ids.map((id) => cluster.grpc(id));
  const admin = openClient(t, { addresses, apiKey: ADMIN_KEY });
  await admin.updateConfig("INV", { template: "{PREFIX}{SEQ:1}", gapPolicy: "reuse" });
  for (const [name, value] of Object.entries(server)) process.env[`PG${name.toUpperCase()}`] = String(value);
  const source = `${EXAMPLE}\nexport { transactions };\nexport async function withHooks(client: import("pg").PoolClient, amount: string) {${HOOKS}}`;
  const program = (await programOf(t, source, addresses)) as Program;
  const { folio, db, checks, transactions, createInvoice, settleInvoices, withHooks } = program;
  const pool = db.$client;
  t.teardown(() => Promise.all([folio.close(), pool.end(), checks.$client.end()]));
  await pool.query(`CREATE TABLE invoices (number text NOT NULL UNIQUE, dated date,
    amount numeric CONSTRAINT positive CHECK (amount > 0), CONSTRAINT late UNIQUE (amount) INITIALLY DEFERRED)`);
  const dated = `${yearsAgo(1)}-05-04`;
  const warnings = t.capture(console, "warn", () => undefined);

  await t.test("a rollback leaves no gap", async (t) => {
    await t.rejects(createInvoice("-1", dated), { cause: { constraint: "positive" } });
    t.equal(await createInvoice("1", dated), "INV1");
    t.match((await admin.validate("INV")).series, [{ confirmed: 1, issued: 0, released: 0 }]);
  });

  await t.test("the job voids the number of a failed commit, but not while a transaction could save it", async (t) => {
    await t.rejects(createInvoice("1", dated));
    t.match(warnings.args(), [["%s", /INV2 of INV is left for the settling job/]]);
    const running = await pool.connect();
    await running.query("BEGIN");
    t.match(await settleInvoices(ANY_TIME), { voided: [], pending: [{ fullNumber: "INV2" }] });
    await running.query("ROLLBACK");
    running.release();
    t.match(await settleInvoices(ANY_TIME), { voided: [{ fullNumber: "INV2" }], pending: [], problems: [] });
  });

  await t.test("the job confirms a saved number whose confirm failed", async (t) => {
    const failing = t.capture(folio, "confirmBatch", () => Promise.reject(new Error("unreachable")));
    const alsoFailing = t.capture(folio, "confirm", () => Promise.reject(new Error("unreachable")));
    t.equal(await createInvoice("3", dated), "INV3");
    failing.restore();
    alsoFailing.restore();
    t.match(await settleInvoices(ANY_TIME), { confirmed: [{ fullNumber: "INV3" }], problems: [] });
  });

  await t.test("with hooks, a commit that the database rejects leaves no gap either", async (t) => {
    const client = await pool.connect();
    t.teardown(() => client.release());
    await t.rejects(withHooks(client, "-1"), { message: /"positive"/ });
    await t.rejects(withHooks(client, "1"), { message: /"late"/ });
    await withHooks(client, "4");
    t.match((await admin.validate("INV")).series, [{ lastCounter: 4, confirmed: 3, void: 1 }]);
  });

  await t.test("with a pool of one, a rollback releases its number while it holds the connection", async (t) => {
    pool.options.max = 1;
    while (pool.totalCount > 0) (await pool.connect()).release(true);
    const client = await pool.connect();
    t.teardown(() => client.release());
    await t.rejects(withHooks(client, "-1"), { message: /"positive"/ });
    t.match((await admin.validate("INV")).series, [{ lastCounter: 5, issued: 0, released: 1 }]);
  });

  await t.test("the series goes on after a number was saved outside its transaction, or typed by hand", async (t) => {
    const errors = t.capture(console, "error", () => undefined);
    const save = (number: string) => pool.query("INSERT INTO invoices (number) VALUES ($1)", [number]);
    const draws = transactions.begin();
    await save((await draws.next("INV")).fullNumber);
    await draws.rolledBack();
    t.equal(await createInvoice("6", dated), "INV6");
    await save("INV7");
    await t.rejects(createInvoice("8", dated), { cause: { constraint: "invoices_number_key" } });
    t.equal(await createInvoice("8", dated), "INV8");
    t.match(errors.args(), [
      ["%s", /INV5 of INV was rolled back, but a committed row has it/],
      ["%s", /INV7 of INV was rolled back, but a committed row has it/],
    ]);
    t.match((await admin.validate("INV")).series, [{ lastCounter: 8, confirmed: 7, void: 1 }]);
  });
});
