import { useState } from "preact/hooks";
import { DialogButton } from "../components/dialog-button.js";
import { ReasonField } from "../components/field.js";
import { pluralize } from "../format.js";
import { useShared } from "../state.js";
import { ListReader } from "./list-reader.js";
import type { ChosenList, PreparedImport } from "./lists.js";
import { loadLists } from "./load-lists.js";

interface ImportListProps {
  readonly prefix: string;
  readonly onDone: () => void;
}

/** Previews a list of an old system's numbers, then imports it. */
export function ImportList({ prefix, onDone }: ImportListProps) {
  const { connection, may, showToast } = useShared();
  const [prepared, setPrepared] = useState<PreparedImport>();
  const read = async (chosen: ChosenList) => (await loadLists()).prepareImport({ connection, prefix, ...chosen });
  const save = async ({ reason = "" }: Readonly<Record<string, string>>): Promise<void> => {
    if (prepared === undefined) throw new Error("Choose a file, and check its preview first.");
    const { takenOver, repeated, corrected } = await prepared.write(reason);
    const parts = [
      `${pluralize(takenOver, "number")} imported`,
      repeated > 0 && `${repeated} already existed`,
      corrected > 0 && `${pluralize(corrected, "date")} corrected`,
    ];
    showToast(`${prefix}: ${parts.filter(Boolean).join(", ")}`);
    onDone();
  };
  return (
    <DialogButton
      label="Import a list"
      title={`Import old numbers into ${prefix}`}
      action="Import"
      if={may("operator", "allSites")}
      save={save}
    >
      <p>
        Folio continues after the last number of your old system, and remembers its documents. You see a preview before
        anything is written.
      </p>
      <ListReader read={read} result={prepared} onResult={setPrepared} />
      <ReasonField example="from the old system" />
    </DialogButton>
  );
}
