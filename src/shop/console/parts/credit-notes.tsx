import { useState } from "preact/hooks";
import { DialogButton } from "../../../tools/console/components/dialog-button.js";
import { ChoiceField, Field } from "../../../tools/console/components/field.js";
import { FormDialog, type FormDialogProps } from "../../../tools/console/components/form-dialog.js";
import { count } from "../../../tools/console/format.js";
import { useShared } from "../../../tools/console/state.js";
import { creditableLines, refundTotal } from "../refund.js";
import { type Invoice, type One, type Order, priceText } from "../shop.js";
import { Items } from "./order-names.js";
import { SaveDocument } from "./save-document.js";

export interface InvoiceProps {
  readonly order: Order;
  readonly invoice: Invoice;
}

type Note = Invoice["credit_notes"][number];

/** Issues a credit note for the chosen pieces. */
export function CreditForm({ order, invoice: current, onClose }: InvoiceProps & { readonly onClose: () => void }) {
  const { connection, showToast } = useShared();
  // After a lost response, the invoice may include the new note. The form must still show what it would send again.
  const [sent, setSent] = useState<Invoice>();
  const invoice = sent ?? current;
  const [typed, setTyped] = useState<Readonly<Record<number, string>>>({});
  const open = creditableLines(invoice);
  const isByLine = order.lines !== undefined;
  const lines = open.flatMap(({ line, left }) => {
    const quantity = isByLine ? Number(typed[line]) : left;
    return Number.isInteger(quantity) && quantity > 0 && quantity <= left ? { line, quantity } : [];
  });
  const total = priceText(isByLine ? refundTotal(invoice, lines) : invoice.total_price, invoice.currency);
  const save: FormDialogProps["save"] = async ({ reason, restock }, { key }) => {
    if (lines.length === 0) throw new Error("Enter how many pieces to refund.");
    setSent(invoice);
    const body = { lines, reason, restock: restock === "yes" };
    const subject = `${order.user?.name ?? invoice.customer?.name ?? `customer ${order.user_id}`} (${total}, invoice ${order.invoice_number})`;
    const { data } = await connection.post<One<Note>>(`api/v1/orders/${order.id}/credit-notes`, { body, key, subject });
    showToast(`${data.number} credits ${order.invoice_number} with ${priceText(data.total_price, invoice.currency)}`);
  };
  const chooseAll = () => setTyped(Object.fromEntries(open.map(({ line, left }) => [line, String(left)])));
  return (
    <FormDialog
      title={`Credit order ${order.id}`}
      action={`Refund ${total}`}
      save={save}
      reload={() => setSent(undefined)}
      onClose={onClose}
      isRepeatable
      issuesDocument
    >
      {isByLine ? (
        <div class="refund-lines">
          <p>How many pieces do you want to refund?</p>
          {open.map(({ line, name, left }) => (
            <Field
              key={line}
              label={`${name} (up to ${count(left)})`}
              name={`line_${line}`}
              type="number"
              min={0}
              max={left}
              placeholder="0"
              value={typed[line] ?? ""}
              onInput={(event) => setTyped({ ...typed, [line]: event.currentTarget.value })}
            />
          ))}
          <button type="button" onClick={chooseAll}>
            Select all
          </button>
        </div>
      ) : (
        <p>
          This order was placed without lines, so it can only be refunded in full: <Items order={order} />.
        </p>
      )}
      <Field label="Reason" name="reason" required maxLength={500} placeholder="the goods were returned" />
      <ChoiceField label="Can be sold again" name="restock" choices={["yes", "no"].map((word) => [word, word])} />
    </FormDialog>
  );
}

/** Such as "2 × Lamp (restocked), 1 × Mug (not restocked)". */
function describePieces({ lines }: Invoice, { pieces }: Note): string {
  const described = pieces.map(({ line, quantity, restocked }) => {
    const name = lines.find((one) => one.line === line)?.name;
    return `${count(quantity)} × ${name} (${restocked ? "restocked" : "not restocked"})`;
  });
  return described.join(", ");
}

/** A credit note on its order's page, with the buttons that save and void it. */
export function CreditNoteItem({ order, invoice, note }: InvoiceProps & { readonly note: Note }) {
  const { connection, may, showToast } = useShared();
  const amount = priceText(note.total_price, invoice.currency);
  const isCounted = order.voided_credit_notes?.includes(note.id) !== true;
  const pieces = describePieces(invoice, note);
  const label = note.void ? "Finish voiding" : "Void this note";
  const save: FormDialogProps["save"] = async ({ reason }) => {
    await connection.post(`api/v1/orders/${order.id}/credit-notes/${note.id}/void`, { body: { reason } });
    showToast(`${note.number} is void`);
  };
  return (
    <li>
      Credit note{" "}
      <span class={note.void ? "void" : ""}>
        {note.number}: −{amount}
      </span>{" "}
      {note.void && <span class="status cancelled">void</span>}{" "}
      {isCounted && (
        <p class="aside pieces">
          {pieces !== "" && `It covers ${pieces}. `}
          {note.void && "Its pieces still count as credited."}
        </p>
      )}
      <SaveDocument
        path={`${order.id}/credit-notes/${note.id}`}
        number={note.number}
        label="Save"
        name={`Save credit note ${note.number}`}
      />{" "}
      <DialogButton
        label={label}
        name={`${label} ${note.number}`}
        title={`Void credit note ${note.number}`}
        action="Void the credit note"
        if={isCounted && may("drawer", "everything")}
        save={save}
        isDangerous
        isRepeatable
      >
        <p>
          This permanently voids the credit note for {amount}
          {pieces !== "" && `, which covers ${pieces}`}.
          {order.status !== "cancelled" &&
            " Any pieces that it restocked are taken from stock, and all of its pieces can be credited again."}
        </p>
        <Field label="Reason" name="reason" required maxLength={500} placeholder="the wrong item was refunded" />
      </DialogButton>
    </li>
  );
}
