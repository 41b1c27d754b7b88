import { useState } from "preact/hooks";
import { LoadState } from "../../../console/components/feedback.js";
import { ChoiceField, Field } from "../../../console/components/field.js";
import { FormDialog, type FormDialogProps } from "../../../console/components/form-dialog.js";
import { type Column, Table } from "../../../console/components/table.js";
import { ListFile } from "../../../console/import/list-reader.js";
import { useDebounced, useLoaded, useShared } from "../../../console/state.js";
import { priceText } from "../shop.js";
import type { ImportChoices, PreparedProducts } from "./product-lists.js";

const loadLists = () => import("./product-lists.js");

/** The choice that leaves a column to Folio. Column names are trimmed, so none equals it. */
const DETECT = " ";

/** Previews a product list, then imports it. */
export function ImportProducts({ onClose, onSaved }: { readonly onClose: () => void; readonly onSaved: () => void }) {
  const { connection, showToast } = useShared();
  const [file, setFile] = useState<File>();
  // Each new round discards the preview, without which nothing can be imported.
  const [round, setRound] = useState(0);
  const startRound = () => setRound((before) => before + 1);
  const [named, setNamed] = useState<ImportChoices["named"]>({});
  const [update, setUpdate] = useState(false);
  const [typedEncoding, setEncoding] = useState("");
  const encoding = useDebounced(typedEncoding.trim()) || undefined;
  const choices = { named, encoding, update };
  // If this fails, so does the preview, which shows the error.
  const offered = useLoaded(
    async () => file && (await loadLists()).readChoices(file, encoding),
    `${round} ${encoding}`,
  ).value;
  const preview = useLoaded(
    async () => file && (await loadLists()).prepareProducts(connection, file, choices),
    JSON.stringify([round, choices]),
  );
  const choose = ([chosen, other]: readonly File[]): void => {
    if (other !== undefined) showToast("Drop one file at a time.", "bad");
    setFile(other === undefined ? chosen : undefined);
    setNamed({});
    startRound();
  };
  const save: FormDialogProps["save"] = async ({ reason }) => {
    if (preview.value === undefined) throw new Error("Choose a file, and check its preview first.");
    showToast(await preview.value.write(reason || undefined).finally(onSaved));
  };
  return (
    <FormDialog title="Import products" action="Import" save={save} reload={startRound} onClose={onClose}>
      <p>
        Use your own list, or an export from WooCommerce, Shopify or PrestaShop. You see a preview before anything is
        written.
      </p>
      <ListFile isSingle onFiles={choose} />
      <label class="check">
        <input type="checkbox" checked={update} onChange={(event) => setUpdate(event.currentTarget.checked)} />
        Also update existing products
      </label>
      <details>
        <summary>Columns and encoding</summary>
        <div class="list-options">
          {offered?.fields.map(({ name, label }) => (
            <ChoiceField
              key={name}
              label={label}
              name={`${name}_column`}
              choices={[
                [DETECT, "detect"],
                ["", "none"],
                ...offered.columns.map((column) => [column, column] as const),
              ]}
              chosen={named[name] ?? DETECT}
              onChoice={(column) => setNamed({ ...named, [name]: column === DETECT ? undefined : column })}
            />
          ))}
          <Field
            label="Encoding"
            name="encoding"
            placeholder="windows-1251"
            value={typedEncoding}
            onInput={(event) => setEncoding(event.currentTarget.value)}
          />
        </div>
      </details>
      {file !== undefined && <LoadState of={preview} text="Reading" />}
      {preview.value !== undefined && <Preview {...preview.value} />}
      <Field label="Reason" name="reason" maxLength={200} placeholder="optional" />
    </FormDialog>
  );
}

const COLUMNS: readonly Column<PreparedProducts["examples"][number]>[] = [
  { title: "Id", cell: (product) => product.product_id },
  { title: "Name", cell: ({ name = "" }) => name },
  { title: "Quantity", cell: ({ available = "" }) => available, class: "number" },
  { title: "Price", cell: ({ price }) => price !== undefined && priceText(Number(price)), class: "number" },
];

function Preview({ summary, examples, warnings, notes }: PreparedProducts) {
  return (
    <div role="status">
      <strong>{summary}</strong>
      <ul class="points bad-text">
        {warnings.map((line) => (
          <li key={line}>{line}</li>
        ))}
      </ul>
      {examples.length > 0 && (
        <Table label="The first products" rows={examples} columns={COLUMNS} keyOf={(product) => product.product_id} />
      )}
      <ul class="points">
        {notes.map((line) => (
          <li key={line}>{line.replace("pass --encoding", "set “Encoding”")}</li>
        ))}
      </ul>
    </div>
  );
}
