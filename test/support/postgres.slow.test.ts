import pg from "pg";
import t from "tap";
import { postgres, withoutPostgres } from "./postgres.js";

t.test("each test gets its own PostgreSQL instance", { skip: withoutPostgres() }, async (t) => {
  const [one, other] = await Promise.all([postgres(t), postgres(t)]);
  const tables = async (server: pg.ClientConfig, statement: string) => {
    const client = new pg.Client(server);
    await client.connect();
    await client.query(statement);
    const { rows } = await client.query("SELECT tablename FROM pg_tables WHERE schemaname = 'public'");
    await client.end();
    return rows;
  };
  t.strictSame(await tables(one, "CREATE TABLE invoices (id text)"), [{ tablename: "invoices" }]);
  t.strictSame(await tables(other, "SELECT 1"), []);
});

t.test(
  "a connection that is still closing gets no error when its test ends",
  { skip: withoutPostgres() },
  async (t) => {
    let outcome: Promise<unknown> | undefined;
    await t.test("a test that ends before its connection", async (t) => {
      const client = new pg.Client(await postgres(t)).on("error", () => undefined);
      await client.connect();
      outcome = client
        .query("SELECT pg_sleep(0.5)")
        .then(() => "finished", String)
        .finally(() => client.end());
    });
    t.equal(await outcome, "finished");
  },
);
