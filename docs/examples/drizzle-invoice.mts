// An invoice that gets its number when it is finalised, with Drizzle. pg reads PGHOST, PGUSER and so on.
import { eq } from "drizzle-orm";
import { drizzle } from "drizzle-orm/node-postgres";
import { date, numeric, pgTable, text, uuid } from "drizzle-orm/pg-core";
import { FolioClient } from "folio-numbers";

export const folio = new FolioClient({ addresses: ["127.0.0.1:9090", "127.0.0.1:9091", "127.0.0.1:9092"] });
export const db = drizzle({ connection: {} });

export const invoices = pgTable("invoices", {
  // Not a serial: after a restore, the database would give that to another invoice.
  id: uuid().primaryKey().defaultRandom(),
  dated: date().notNull().defaultNow(),
  amount: numeric({ precision: 12, scale: 2 }).notNull(),
  number: text().unique(),
});

/** Gives a committed draft its number. After an error, call it again. */
export function finalise(id: string): Promise<string> {
  return db.transaction(async (transaction) => {
    // The lock makes a second click wait for the first.
    const [invoice] = await transaction.select().from(invoices).where(eq(invoices.id, id)).for("update");
    if (invoice === undefined) throw new Error(`there is no invoice ${id}`);
    if (invoice.number !== null) return invoice.number;
    // Here: bookings, stock, and all else that can fail.
    const { fullNumber } = await folio.next("INV", { documentRef: invoice.id, documentDate: invoice.dated });
    await transaction.update(invoices).set({ number: fullNumber }).where(eq(invoices.id, id));
    return fullNumber;
  });
}
