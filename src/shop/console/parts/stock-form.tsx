import { useRef } from "preact/hooks";
import { Field } from "../../../console/components/field.js";
import { FormDialog } from "../../../console/components/form-dialog.js";
import { count } from "../../../console/format.js";
import { newIdempotencyKey } from "../../../console/sequences/use-drawing.js";
import { useShared } from "../../../console/state.js";
import type { One, Product } from "../shop.js";

export interface StockTask {
  readonly kind: "Top up" | "Count";
  readonly product: Product;
}

type Changed = { readonly available: number; readonly held?: number };

interface StockFormProps {
  readonly task: StockTask;
  readonly onClose: () => void;
  readonly onSaved: () => void;
}

/** The form that tops up or counts a product. */
export function StockForm({ task: { kind, product }, onClose, onSaved }: StockFormProps) {
  const { connection, showToast } = useShared();
  const isCount = kind === "Count";
  // All attempts share one idempotency key, so a lost response doesn't repeat the change.
  const key = useRef(newIdempotencyKey()).current;
  const save = async ({ pieces, reference, reason, generated_by }: Readonly<Record<string, string>>): Promise<void> => {
    const { product_id } = product;
    const changed = isCount ? { counted: Number(pieces) } : { pieces: Number(pieces) };
    const given = Object.entries({ reference, reason, generated_by }).filter(([, text]) => text);
    const body = { product_id, ...changed, ...Object.fromEntries(given) };
    const { data } = await connection.post<One<Changed>>("api/v1/stock/changes", { body, key });
    const held = data.held ? `, and ${count(data.held)} are held for orders` : "";
    showToast(`${product.name}: ${count(data.available)} are available${held}`);
    onSaved();
  };
  return (
    <FormDialog title={`${kind} ${product.name}`} action="Save" save={save} onClose={onClose}>
      <p>{count(product.available)} are available.</p>
      <div class="columns">
        <Field
          label={isCount ? "How many there are" : "How many have come"}
          name="pieces"
          type="number"
          required
          min={isCount ? 0 : 1}
        />
        <Field
          label={isCount ? "Reason for a difference" : "Delivery"}
          name={isCount ? "reason" : "reference"}
          maxLength={200}
        />
        <Field label="Your name" name="generated_by" maxLength={200} />
      </div>
    </FormDialog>
  );
}
