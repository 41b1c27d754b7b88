import { useState } from "preact/hooks";
import { DialogButton } from "../components/dialog-button.js";
import { NameField, ReasonField } from "../components/field.js";
import { type Column, Table } from "../components/table.js";
import { pluralize } from "../format.js";
import { useShared } from "../state.js";
import { ListReader } from "./list-reader.js";
import type { ChosenList, ListedSeries, PreparedImport } from "./lists.js";
import { loadLists } from "./load-lists.js";

interface ImportListProps {
  readonly prefix: string;
}

const COLUMNS: readonly Column<ListedSeries>[] = [
  { title: "Series", cell: ({ name }) => name || "all" },
  { title: "First", cell: ({ first }) => first, class: "full-number" },
  { title: "Last", cell: ({ last }) => last, class: "full-number" },
  { title: "Numbers", cell: ({ count }) => count, class: "number" },
  { title: "Missing", cell: ({ missing }) => missing, class: "number" },
];
const SHOWN_MAX = 500;

/** Previews a list of an old system's numbers, then imports it. */
export function ImportList({ prefix }: ImportListProps) {
  const { connection, may, showToast } = useShared();
  const [prepared, setPrepared] = useState<PreparedImport>();
  const read = async (chosen: ChosenList) => (await loadLists()).prepareImport({ connection, prefix, ...chosen });
  const save = async ({ reason = "", generated_by }: Readonly<Record<string, string>>): Promise<void> => {
    if (prepared === undefined) throw new Error("Choose a file, and check its preview first.");
    // `drawnMeanwhile` has the list's documents that have also drawn a new number from Folio, and so now have two.
    const { imported, repeated, corrected, drawnMeanwhile } = await prepared.write({ reason, generated_by });
    const parts = [
      `${pluralize(imported, "number")} imported`,
      repeated > 0 && `${repeated} already existed`,
      corrected > 0 && `${pluralize(corrected, "date")} corrected`,
      drawnMeanwhile.length > 0 &&
        `${pluralize(drawnMeanwhile.length, "listed document")} drew meanwhile (choose the list again to see which)`,
    ];
    showToast([`${prefix}: ${parts.filter(Boolean).join(", ")}`, prepared.leftOut].filter(Boolean).join(". "));
  };
  const series = prepared?.series ?? [];
  return (
    <DialogButton
      label="Import a list"
      title={`Import old numbers into ${prefix}`}
      action="Import"
      if={may("operator", "allSites")}
      isRepeatable
      save={save}
    >
      <p>
        Folio continues after the last number of your old system, and remembers its documents. You see a preview before
        anything is written. If the import is interrupted, import the same list again.
      </p>
      <ListReader read={read} result={prepared} onResult={setPrepared}>
        {series.length > 0 && (
          <Table
            label="Numbers to import"
            rows={series}
            columns={COLUMNS}
            keyOf={({ first }) => first}
            maxRows={SHOWN_MAX}
          />
        )}
        {series.length > SHOWN_MAX && <p class="aside">{series.length - SHOWN_MAX} more series aren't shown.</p>}
        {prepared?.leftOut && <p>{prepared.leftOut}</p>}
      </ListReader>
      <ReasonField example="from the old system" />
      <NameField />
    </DialogButton>
  );
}
