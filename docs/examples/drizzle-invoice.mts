// An invoice that is created with its number in one transaction, with Drizzle. pg reads PGHOST, PGUSER and so on.
import { eq, sql } from "drizzle-orm";
import { drizzle } from "drizzle-orm/node-postgres";
import { date, numeric, pgTable, text } from "drizzle-orm/pg-core";
import { FolioClient, FolioTransactions, type UnsettledNumber } from "folio-numbers";

export const folio = new FolioClient({ addresses: ["127.0.0.1:9090", "127.0.0.1:9091", "127.0.0.1:9092"] });
export const db = drizzle({ connection: {} });
// isSaved has its own pool, so that it never waits for a transaction's connection.
export const checks = drizzle({ connection: { max: 1, allowExitOnIdle: true } });
const transactions = new FolioTransactions(folio, {
  clientId: "billing",
  isSaved: async ({ fullNumber }) => (await checks.$count(invoices, eq(invoices.number, fullNumber))) > 0,
});

export const invoices = pgTable("invoices", {
  number: text().notNull().unique(),
  dated: date().notNull(),
  amount: numeric({ precision: 12, scale: 2 }).notNull(),
});

export function createInvoice(amount: string, dated: string): Promise<string> {
  return transactions.run((withDraws) =>
    db.transaction(
      withDraws(async (draws, transaction) => {
        const { fullNumber } = await draws.next("INV", { documentDate: dated });
        await transaction.insert(invoices).values({ number: fullNumber, amount, dated });
        return fullNumber;
      }),
    ),
  );
}

async function lookUp({ fullNumber, generatedAt }: UnsettledNumber) {
  // A transaction that began before the draw may still save the number. The minute allows for clocks that differ.
  const running = await db.execute(sql`SELECT FROM pg_stat_activity
    WHERE datname = current_database() AND backend_type = 'client backend' AND pid <> pg_backend_pid()
    AND xact_start < ${generatedAt}::timestamptz + interval '1 minute'`);
  // Look for the row second, or a transaction that commits between the two queries would be missed by both.
  if ((await db.$count(invoices, eq(invoices.number, fullNumber))) > 0) return "saved";
  return running.rows.length > 0 ? "pending" : "abandoned";
}

/** Run it every night, and before you close a month. Alert on the result's `problems`. */
export function settleInvoices(options = {}) {
  return transactions.settle("INV", lookUp, options);
}
