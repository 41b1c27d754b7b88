import { useState } from "preact/hooks";
import { DialogButton } from "../components/dialog-button.js";
import { ReasonField } from "../components/field.js";
import { countOf } from "../format.js";
import { useShared } from "../state.js";
import { ListReader } from "./list-reader.js";
import type { ChosenList, OldNumbers } from "./lists.js";
import { loadLists } from "./load-lists.js";

interface ImportListProps {
  readonly prefix: string;
  readonly onDone: () => void;
}

/** Takes over the numbers of an old system, once it is clear what would come of it. */
export function ImportList({ prefix, onDone }: ImportListProps) {
  const { connection, tell } = useShared();
  const [old, setOld] = useState<OldNumbers>();
  const read = async (chosen: ChosenList) => (await loadLists()).oldNumbersIn({ connection, prefix, ...chosen });
  const save = async ({ reason = "" }: Readonly<Record<string, string>>): Promise<void> => {
    if (old === undefined) throw new Error("Choose a file, and check its preview first.");
    const { takenOver, repeated } = await old.write(reason);
    tell(`${countOf(takenOver, "number")} imported${repeated === 0 ? "" : `, ${repeated} were there already`}`);
    onDone();
  };
  return (
    <DialogButton label="Import a list" title={`Import old numbers into ${prefix}`} action="Import" save={save}>
      <p>
        Folio continues after the last number of your old system, and answers for its documents. You see what is in the
        list before anything is written.
      </p>
      <ListReader read={read} result={old} onResult={setOld} />
      <ReasonField example="from the old system" />
    </DialogButton>
  );
}
