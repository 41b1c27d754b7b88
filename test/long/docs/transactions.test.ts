import type pg from "pg";
import t from "tap";
import type { FolioClient, Settlement, SettleOptions } from "../../../src/client/index.js";
import { ANY_TIME } from "../../client/transactions/desk.js";
import { ADMIN_KEY, inProcessCluster } from "../../cluster/harness/real-cluster.js";
import { blocksOf, exampleOf, programOf } from "../../docs/page.js";
import { openClient } from "../../support/client.js";
import { yearsAgo } from "../../support/clock.js";
import { postgres, withoutPostgres } from "../../support/postgres.js";

const BLOCKS = blocksOf("docs/transactions.md", "ts");
const HOOKS = BLOCKS.find((block) => block.includes("transactions.begin()")) ?? "";
const EXAMPLE = exampleOf("drizzle-invoice.mts");

/** The exports of drizzle-invoice.mts, and the page's code for hooks as a function. */
interface Program {
  readonly folio: FolioClient;
  readonly db: { readonly $client: pg.Pool };
  createInvoice(amount: string, dated: string): Promise<string>;
  settleInvoices(options?: SettleOptions): Promise<Settlement>;
  withHooks(client: pg.PoolClient, amount: string): Promise<void>;
}

t.test("the README and the page on transactions match the example source code exactly", async (t) => {
  const shown = [...blocksOf("README.md", "ts"), ...BLOCKS.filter((block) => block !== HOOKS)];
  t.same([shown.length, shown.filter((block) => !EXAMPLE.includes(block))], [5, []]);
});

t.test("the page's code for Drizzle and for hooks works", { skip: withoutPostgres() }, async (t) => {
  const [cluster, server] = await Promise.all([inProcessCluster(t), postgres(t)]);
  const addresses = cluster.ids.map((id) => cluster.grpc(id));
  const admin = openClient(t, { addresses, apiKey: ADMIN_KEY });
  await admin.updateConfig("INV", { template: "{PREFIX}{SEQ:1}", gapPolicy: "reuse" });
  for (const [name, value] of Object.entries(server)) process.env[`PG${name.toUpperCase()}`] = String(value);
  const source = `${EXAMPLE}\nexport async function withHooks(client: import("pg").PoolClient, amount: string) {${HOOKS}}`;
  const { folio, db, createInvoice, settleInvoices, withHooks } = (await programOf(t, source, addresses)) as Program;
  const pool = db.$client;
  t.teardown(() => Promise.all([folio.close(), pool.end()]));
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
});
