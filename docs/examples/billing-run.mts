// Numbers the invoices of a billing run in a chronological sequence. docs/recipes.md explains it.
import type { FolioClient } from "folio-numbers";

export interface Invoice {
  readonly id: string;
  /** YYYY-MM-DD */
  readonly date: string;
}

/** Stores an invoice's number. A rerun calls it again with the same number. */
export type Save = (invoice: Invoice, number: string) => Promise<void>;

const AT_ONCE = 250;

/** After an error or a crash, run it again with the same invoices. */
export async function billingRun(folio: FolioClient, invoices: readonly Invoice[], save: Save): Promise<void> {
  const issue = async (invoice: Invoice) => {
    const drawn = await folio.next("INV", { documentRef: invoice.id, documentDate: invoice.date });
    await save(invoice, drawn.fullNumber);
    return drawn;
  };
  for (const date of new Set(invoices.map((invoice) => invoice.date).sort())) {
    const due = invoices.filter((invoice) => invoice.date === date);
    while (due.length > 0) {
      const saved = await Promise.all(due.splice(0, AT_ONCE).map(issue));
      await folio.confirmBatch(saved);
    }
  }
}
