import { Empty } from "../../../tools/console/components/feedback.js";
import { useShared } from "../../../tools/console/state.js";
import { submitLabel, useWrite, WriteFailure } from "../../../tools/console/writes/use-write.js";

/** Samples for trying things out. */
const SAMPLES = [
  { product_id: "SKU-001", name: "Lamp", available: 10, price: 39.9 },
  { product_id: "SKU-002", name: "Teapot", available: 6, price: 24.5 },
  { product_id: "SKU-003", name: "Notebook", available: 120, price: 4.95 },
  { product_id: "SKU-004", name: "Armchair", available: 2, price: 349 },
] as const;

/** The empty state of the stock page, with a button that adds samples. */
export function NoProducts() {
  const { connection, may, showToast } = useShared();
  // Products that already exist are left as they are.
  const write = useWrite({ isRepeatable: true });
  const add = async (): Promise<void> => {
    await connection.put("api/v1/products", { products: SAMPLES });
    showToast(`${SAMPLES.length} products are in stock`);
  };
  // Creating products needs an operator's key that isn't restricted to some sites or prefixes.
  if (!may("operator", "everything")) return <Empty>There are no products yet.</Empty>;
  return (
    <div class="card">
      <Empty>There are no products yet. Create one, or add some samples.</Empty>
      <WriteFailure write={write} />
      <button type="button" disabled={write.isBusy} onClick={() => void write.run(add)}>
        {submitLabel(write, "Add samples")}
      </button>
    </div>
  );
}
