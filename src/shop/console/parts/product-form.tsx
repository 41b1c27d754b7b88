import { useState } from "preact/hooks";
import { Field } from "../../../tools/console/components/field.js";
import { FormDialog } from "../../../tools/console/components/form-dialog.js";
import { readAgain } from "../../../tools/console/read-again.js";
import { useShared } from "../../../tools/console/state.js";
import { PRODUCT_FIELDS } from "../../domain/inventory/product-fields.js";
import { decimalOf } from "../../domain/orders/money.js";
import { type One, type Product, readProduct } from "../shop.js";

interface ProductFormProps {
  /** undefined to create a product. */
  readonly product?: Product;
  readonly onClose: () => void;
}

interface Saved {
  readonly result: "created" | "changed" | "kept" | "refused";
  readonly message?: string;
}

/** The input element's attributes for each kind of field. */
const inputsFor = (currency = "") =>
  ({
    text: {},
    count: { type: "number", min: 0 },
    amount: { type: "number", min: 0, step: decimalOf(1, currency) },
  }) as const;
const PRESETS: Partial<Product> = { available: 10 };

/** The form that creates or edits a product. */
export function ProductForm({ product: opened, onClose }: ProductFormProps) {
  const { connection, cluster, showToast } = useShared();
  // After a reload, the inputs that the user hasn't edited follow their new default values.
  const [product, setProduct] = useState(opened);
  const reload = opened && (async () => setProduct(await readProduct(connection, opened.product_id)));
  const isNew = product === undefined;
  // An existing product's quantity isn't editable here. "Top up" and "Count" change it, and record why in the history.
  const editable = PRODUCT_FIELDS.filter(({ name }) => isNew || (name !== "product_id" && name !== "available"));
  const save = async (fields: Readonly<Record<string, string>>): Promise<void> => {
    // Send only the edited fields.
    const typed = editable.filter(({ name }) => fields[name] !== String(product?.[name] ?? ""));
    const body = Object.fromEntries(
      typed.map(({ name, kind }) => [name, kind === "text" ? fields[name] : Number(fields[name])]),
    );
    const known = isNew ? {} : { product_id: product.product_id, version: product.version };
    const list = { products: [{ ...body, ...known }], update: !isNew };
    const { data } = await connection.put<One<readonly [Saved]>>("api/v1/products", list);
    const [{ result, message = "a product with this id already exists" }] = data;
    if (
      result === "refused" &&
      !isNew &&
      (await readProduct(connection, product.product_id)).version !== product.version
    ) {
      throw new Error("Nothing was saved, because the product has changed. Check it, and save again.");
    }
    // "kept" means that the server left an existing product unchanged, so a new product's id was already taken.
    if ((isNew && result === "kept") || result === "refused") throw new Error(message);
    showToast(isNew ? `${fields["name"]} is in stock` : `${fields["name"]} was updated`);
  };
  return (
    <FormDialog
      title={isNew ? "New product" : `Change ${product.name}`}
      action={isNew ? "Add product" : "Save"}
      save={save}
      reload={reload}
      showState={readAgain}
      onClose={onClose}
    >
      <div class="columns">
        {editable.map(({ name, label, kind, lengthMax, isDetail }) => (
          <Field
            key={name}
            name={name}
            label={label}
            required={!isDetail}
            maxLength={lengthMax}
            defaultValue={(product ?? PRESETS)[name]}
            {...inputsFor(cluster?.orders_currency)[kind]}
          />
        ))}
      </div>
      {opened && product && <Changes before={opened} after={product} />}
    </FormDialog>
  );
}

function Changes({ before, after }: { readonly before: Product; readonly after: Product }) {
  const shown = (value: string | number) => (typeof value === "number" ? value : `“${value}”`);
  const changes = PRODUCT_FIELDS.filter(({ name }) => before[name] !== after[name]).map(
    ({ name, label }) => `${label} from ${shown(before[name])} to ${shown(after[name])}`,
  );
  return changes.length === 0 ? null : <p role="status">Changed since you opened this form: {changes.join("; ")}.</p>;
}
