import { DialogButton } from "../components/dialog-button.js";
import { ChoiceField, Field } from "../components/field.js";
import { saveAs } from "../save-as.js";
import { useShared } from "../state.js";

const FORMATS = [
  ["csv", "a spreadsheet (CSV)"],
  ["xlsx", "Excel (xlsx)"],
  ["ndjson", "an auditor, who checks it with folio verify"],
] as const;

/** Saves the records of a sequence, as a table or as `folio verify` checks them. */
export function Export({ prefix }: { readonly prefix: string }) {
  const { connection } = useShared();
  const save = async ({ format = "csv", period = "" }: Readonly<Record<string, string>>): Promise<void> => {
    saveAs(
      await connection.file(`api/v1/export/${encodeURIComponent(prefix)}`, { format, period }),
      `${prefix}.${format}`,
    );
  };
  return (
    <DialogButton label="Export" title={`Export ${prefix}`} action="Save the file" save={save}>
      <Field label="Period" name="period" placeholder="all, or 2026, 2026-Q4, 2026-11" />
      <ChoiceField label="For" name="format" choices={FORMATS} />
    </DialogButton>
  );
}
