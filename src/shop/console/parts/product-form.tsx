import { Field } from "../../../console/parts/field.js";
import { FormDialog } from "../../../console/parts/form-dialog.js";
import { useShared } from "../../../console/state.js";
import type { One, Product } from "../shop.js";

interface ProductFormProps {
  /** Undefined: a new one. */
  readonly product?: Product;
  readonly onClose: () => void;
  readonly onSaved: () => void;
}

interface Saved {
  readonly result: "created" | "changed" | "kept" | "refused";
  readonly message?: string;
}

/** Puts a new product into stock, or changes what is known of one. */
export function ProductForm({ product, onClose, onSaved }: ProductFormProps) {
  const { connection, tell } = useShared();
  const isNew = product === undefined;
  const save = async (fields: Readonly<Record<string, string>>): Promise<void> => {
    // What a new one does not have need not be sent.
    const given = Object.entries(fields).filter(([, text]) => !isNew || text !== "");
    const numbers = ["available", "price", "reorder_level"];
    const body = Object.fromEntries(given.map(([name, text]) => [name, numbers.includes(name) ? Number(text) : text]));
    const known = isNew ? {} : { product_id: product.product_id, version: product.version };
    const list = { products: [{ ...body, ...known }], update: !isNew };
    const { data } = await connection.put<One<readonly [Saved]>>("api/v1/products", list);
    const [{ result, message = "there is such a product already" }] = data;
    if ((isNew && result === "kept") || result === "refused") throw new Error(message);
    tell(isNew ? `${fields["name"]} is in stock` : `${fields["name"]} is changed`);
    onSaved();
  };
  return (
    <FormDialog
      title={isNew ? "New product" : `Change ${product.name}`}
      action={isNew ? "Put it into stock" : "Save"}
      save={save}
      onClose={onClose}
    >
      <div class="columns">
        {isNew && <Field label="Product's number" name="product_id" required maxLength={200} placeholder="SKU-001" />}
        <Field label="Name" name="name" required maxLength={200} defaultValue={product?.name} />
        {isNew && <Field label="Pieces" name="available" type="number" required min={0} defaultValue={10} />}
        <Field label="Price" name="price" type="number" required min={0.01} step={0.01} defaultValue={product?.price} />
        <Field label="Location" name="location" maxLength={200} defaultValue={product?.location} />
        <Field label="Supplier" name="supplier" maxLength={200} defaultValue={product?.supplier} />
        <Field
          label="Reorder when no more are left than"
          name="reorder_level"
          type="number"
          min={0}
          defaultValue={product?.reorder_level}
        />
      </div>
    </FormDialog>
  );
}
