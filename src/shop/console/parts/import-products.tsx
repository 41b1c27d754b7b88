import { useState } from "preact/hooks";
import { LoadState } from "../../../tools/console/components/feedback.js";
import { ChoiceField, Field } from "../../../tools/console/components/field.js";
import { FormDialog, type FormDialogProps } from "../../../tools/console/components/form-dialog.js";
import { type Column, Table } from "../../../tools/console/components/table.js";
import { ListFile } from "../../../tools/console/import/list-reader.js";
import { loadBundle } from "../../../tools/console/load-bundle.js";
import { useDebounced, useLoaded, useShared } from "../../../tools/console/state.js";
import { priceText } from "../shop.js";
import type { ImportChoices, PreparedProducts } from "./product-lists.js";

const loadLists = () => loadBundle(import("./product-lists.js"));

/** The choice that leaves a column to Folio. Column names are trimmed, so none equals it. */
const DETECT = " ";

const MARK_CHOICES = [
  [DETECT, "detect"],
  ["point", "point: 1,234.50"],
  ["comma", "comma: 1.234,50"],
] as const;

/** Previews a product list, then imports it. */
export function ImportProducts({ onClose }: { readonly onClose: () => void }) {
  const { connection, showToast } = useShared();
  const [file, setFile] = useState<File>();
  // Each new round discards the preview, without which nothing can be imported.
  const [round, setRound] = useState(0);
  const startRound = () => setRound((before) => before + 1);
  const [named, setNamed] = useState<ImportChoices["named"]>({});
  const [update, setUpdate] = useState(false);
  const [skipBadRows, setSkipBadRows] = useState(false);
  const [decimalMark, setDecimalMark] = useState<ImportChoices["decimalMark"]>();
  const [typedEncoding, setEncoding] = useState("");
  const encoding = useDebounced(typedEncoding.trim()) || undefined;
  const choices = { named, encoding, decimalMark, update, skipBadRows };
  const preview = useLoaded(
    async () => file && (await loadLists()).prepareProducts(connection, file, choices),
    JSON.stringify([round, choices]),
    "once",
  );
  const choose = ([chosen, other]: readonly File[]): void => {
    if (other !== undefined) showToast("Drop one file at a time.", "bad");
    setFile(other === undefined ? chosen : undefined);
    setNamed({});
    setDecimalMark(undefined);
    startRound();
  };
  const save: FormDialogProps["save"] = async ({ reason }, { isRetry }) => {
    if (preview.value === undefined || typedEncoding.trim() !== (encoding ?? ""))
      throw new Error("Choose a file, and check its preview first.");
    const { summary, rejected } = await preview.value.write(reason || undefined);
    if (rejected === undefined) return showToast(summary);
    // A new preview would offer to overwrite what was sold since the first attempt.
    if (isRetry) return showToast(`${summary}. ${rejected}. The first attempt may already have updated these.`, "bad");
    startRound();
    throw new Error(`${summary}. ${rejected}`);
  };
  return (
    <FormDialog title="Import products" action="Import" save={save} isRepeatable onClose={onClose}>
      <p>
        Use your own list, or an export from WooCommerce, Shopify or PrestaShop. You see a preview before anything is
        written.
      </p>
      <ListFile isSingle onFiles={choose} />
      <Check label="Also update existing products" isOn={update} onChange={setUpdate} />
      <Check label="Leave out bad rows" isOn={skipBadRows} onChange={setSkipBadRows} />
      <details>
        <summary>Columns and encoding</summary>
        <div class="list-options">
          <ColumnChoices key={round} file={file} encoding={encoding} named={named} onNamed={setNamed} />
          <ChoiceField
            label="Decimal mark"
            name="decimal_mark"
            choices={MARK_CHOICES}
            chosen={decimalMark ?? DETECT}
            onChoice={(mark) => setDecimalMark(mark === "point" || mark === "comma" ? mark : undefined)}
          />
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
      {preview.value?.hasShares && (
        <label class="check">
          <input type="checkbox" required /> My quantities leave out the stores' shares
        </label>
      )}
      <Field label="Reason" name="reason" maxLength={200} placeholder="optional" />
    </FormDialog>
  );
}

function Check(props: { readonly label: string; readonly isOn: boolean; readonly onChange: (isOn: boolean) => void }) {
  return (
    <label class="check">
      <input type="checkbox" checked={props.isOn} onChange={(event) => props.onChange(event.currentTarget.checked)} />
      {props.label}
    </label>
  );
}

interface ColumnChoicesProps extends Pick<ImportChoices, "named" | "encoding"> {
  readonly file: File | undefined;
  readonly onNamed: (named: ImportChoices["named"]) => void;
}

function ColumnChoices({ file, encoding, named, onNamed }: ColumnChoicesProps) {
  // If this fails, so does the preview, which shows the error.
  const offered = useLoaded(
    async () => file && (await loadLists()).readChoices(file, encoding),
    `${encoding}`,
    "once",
  ).value;
  return (
    <>
      {offered?.fields.map(({ name, label }) => (
        <ChoiceField
          key={name}
          label={label}
          name={`${name}_column`}
          choices={[[DETECT, "detect"], ["", "none"], ...offered.columns.map((column) => [column, column] as const)]}
          chosen={named[name] ?? DETECT}
          onChoice={(column) => onNamed({ ...named, [name]: column === DETECT ? undefined : column })}
        />
      ))}
    </>
  );
}

const COLUMNS: readonly Column<PreparedProducts["examples"][number]>[] = [
  { title: "Id", cell: (product) => product.product_id },
  { title: "Name", cell: ({ name = "" }) => name },
  { title: "Quantity", cell: ({ available = "" }) => available, class: "number" },
  { title: "Price", cell: ({ price }) => price !== undefined && priceText(Number(price)), class: "number" },
];

function Preview({ summary, badRows, examples, warnings, notes }: PreparedProducts) {
  return (
    <div role="status">
      <strong>{summary}</strong>
      {badRows.map(({ title, rows }) => (
        <details key={title} class="bad-rows">
          <summary class="bad-text">{title}</summary>
          <p>{rows.join("\n")}</p>
        </details>
      ))}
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
