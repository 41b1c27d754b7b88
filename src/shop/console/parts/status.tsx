import type { Order } from "../shop.js";

/** An order's status. A refund doesn't change that, so it gets a second badge. */
export function Status({ order: { status, credit_notes: notes, fully_credited: isFull } }: { readonly order: Order }) {
  return (
    <span>
      <span class={`status ${status}`}>{status}</span>{" "}
      {notes !== undefined && <span class="status cancelled">{isFull ? "refunded" : "partly refunded"}</span>}
    </span>
  );
}
