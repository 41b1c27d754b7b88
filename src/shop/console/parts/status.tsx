import type { Invoice, Order } from "../shop.js";

/**
 * An order's status. A refund doesn't change that, so it gets a second badge.
 * @param invoice also knows of credit notes of which only the number was voided
 */
export function Status({ order, invoice }: { readonly order: Order; readonly invoice?: Invoice | undefined }) {
  const { status, credit_notes: notes = [], voided_credit_notes: voided = [] } = order;
  const voidCount = invoice?.credit_notes.filter((note) => note.void).length ?? voided.length;
  const isFull = order.fully_credited === true && voidCount === voided.length;
  return (
    <span>
      <span class={`status ${status}`}>{status}</span>{" "}
      {notes.length > voidCount && <span class="status cancelled">{isFull ? "refunded" : "partly refunded"}</span>}
    </span>
  );
}
