import pg from "pg";
import t from "tap";
import { postgres, withoutPostgres } from "../../support/postgres.js";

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
