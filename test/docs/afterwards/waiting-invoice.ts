import pg from "pg";
import type { Test } from "tap";
import { postgres } from "../../support/postgres.js";
import { exampleOf } from "../page.js";

/** Starts a PostgreSQL with the manual's table, in which one invoice of INV waits for its number. */
export async function waitingInvoice(t: Test) {
  const server = await postgres(t);
  const db = new pg.Pool(server).on("error", () => undefined);
  t.teardown(() => db.end());
  await db.query(exampleOf("number-afterwards.sql"));
  await db.query("INSERT INTO invoices (prefix, final_at) VALUES ('INV', now())");
  const number = async (): Promise<string | null> => (await db.query("SELECT number FROM invoices")).rows[0].number;
  /** @param folder where the reader finds the server's socket */
  const urlAt = (folder: string) => `postgres://${server.user}@/${server.database}?host=${folder}`;
  return { socketFolder: server.host, urlAt, number };
}
