// Numbers the invoices of a billing run in a chronological sequence. docs/recipes.md explains it.
import type { FolioClient } from "folio-numbers";

export interface Invoice {
  readonly id: string;
  /** YYYY-MM-DD */
  readonly date: string;
}

/**
 * Stores an invoice's number. A rerun calls it again with the same number. It must throw if the invoice already has a
 * different one, which means that the first was voided or released.
 */
export type Save = (invoice: Invoice, number: string) => Promise<void>;

const LIST_LENGTH = 1000;

/** After an error or a crash, run it again with the same invoices, except those that were cancelled since. */
export async function billingRun(folio: FolioClient, invoices: readonly Invoice[], save: Save): Promise<void> {
  const due = [...invoices].sort((one, other) => one.date.localeCompare(other.date));
  while (due.length > 0) {
    const list = due.splice(0, LIST_LENGTH);
    const documents = list.map(({ id, date }) => ({ documentRef: id, documentDate: date }));
    const numbers = await folio.numberDocuments("INV", documents);
    for (const [index, { fullNumber, documentDate }] of numbers.entries()) {
      if (documentDate !== undefined) throw new Error(`${fullNumber} was drawn for another date: ${documentDate}`);
      await save(list[index] as Invoice, fullNumber);
    }
  }
}
