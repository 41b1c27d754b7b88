import { type Column, Table } from "../../../tools/console/components/table.js";
import { count } from "../../../tools/console/format.js";
import { describeTax, type InvoiceLine, priceText } from "../shop.js";
import { CreditNoteItem, type InvoiceProps } from "./credit-notes.js";
import { SaveDocument } from "./save-document.js";

/** Shows what an order was invoiced and refunded for. */
export function InvoiceCard(props: InvoiceProps) {
  const { order, invoice } = props;
  const { currency, lines, taxes, billing_address: address } = invoice;
  const price = (amount: number | undefined) => amount !== undefined && priceText(amount, currency);
  const figures: readonly Column<InvoiceLine>[] = [
    { title: "Quantity", cell: ({ quantity }) => count(quantity) },
    { title: "Price", cell: (line) => price(line.unit_price) },
    { title: "Discount", cell: ({ discount }) => price(discount || undefined) },
    { title: "Tax", cell: ({ tax_rate: rate }) => rate !== undefined && `${rate}%` },
    { title: "Amount", cell: ({ amount }) => price(amount) },
  ];
  const columns: readonly Column<InvoiceLine>[] = [
    { title: "Item", cell: ({ name }) => name },
    ...figures.filter(({ cell }) => lines.some(cell)).map((column) => ({ ...column, class: "number short" })),
  ];
  return (
    <section class="card invoice">
      <div class="title">
        <h2>Items</h2>
        <SaveDocument path={`${order.id}/invoice`} number={order.invoice_number} label="Save the invoice" />
      </div>
      {address !== "" && <p class="address aside">Billed to {address}</p>}
      {invoice.seller === "" && (
        <p class="hint">
          This invoice names no seller. For future invoices, set <code>ORDERS_SELLER</code> on every node to your name,
          address and tax number.
        </p>
      )}
      <Table label="Items" rows={lines} columns={columns} keyOf={({ line }) => line} />
      <ul class="points">
        {taxes.map((tax) => (
          <li key={tax.tax_rate}>
            {invoice.taxes_included ? "Includes" : "Plus"} {describeTax(tax, currency)}
          </li>
        ))}
        {invoice.credit_notes.map((note) => (
          <CreditNoteItem key={note.id} {...props} note={note} />
        ))}
      </ul>
    </section>
  );
}
