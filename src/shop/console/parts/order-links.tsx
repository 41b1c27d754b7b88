import { Failure } from "../../../tools/console/components/feedback.js";
import { linkTo } from "../../../tools/console/router.js";
import { useLoaded, useShared } from "../../../tools/console/state.js";
import type { List, Order } from "../shop.js";

/** Links to the order whose invoice or credit note has this number. A reused number can have several. */
export function OrderLinks({ number }: { readonly number: string }) {
  const { connection } = useShared();
  const { value, error } = useLoaded<List<Order>>(
    (signal) => connection.get("api/v1/orders", { query: { invoice_number: number }, signal }),
    number,
  );
  return (
    <>
      <Failure error={error} />
      {value?.data.map(({ id, invoice_number: invoice }) => (
        <p key={id}>
          {invoice === number ? "The invoice" : "A credit note"} of{" "}
          <a href={linkTo(["orders", String(id)])}>order {id}</a> has this number.
        </p>
      ))}
    </>
  );
}
