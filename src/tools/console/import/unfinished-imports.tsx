import type { Status } from "../../api-calls/responses.js";
import { DialogButton } from "../components/dialog-button.js";
import { NameField, ReasonField } from "../components/field.js";
import { useShared } from "../state.js";

type UnfinishedImport = NonNullable<Status["unfinished_imports"]>[number];

const SHOWN_MAX = 20;

interface UnfinishedImportsProps {
  readonly imports: readonly UnfinishedImport[] | undefined;
}

/**
 * Warns about interrupted imports: the counter's next draw would skip past the last number of the imported list. Once a
 * draw has done so, the import is no longer listed here, and the skipped numbers show up as gaps.
 */
export function UnfinishedImports({ imports = [] }: UnfinishedImportsProps) {
  const open = imports.filter(({ skipped }) => !skipped);
  if (open.length === 0) return null;
  return (
    <section class="card">
      <h2>Unfinished imports</h2>
      <ul class="notes">
        {open.slice(0, SHOWN_MAX).map((end) => (
          <li key={`${end.period} ${end.scope_key}`} class="urgent">
            <p>
              <strong>An import up to {end.last_full_number} is unfinished.</strong> That counter's next draw skips past
              this number. First import the whole list again. If that number is a mistake, give it up afterwards.
            </p>
            <GiveUp end={end} />
          </li>
        ))}
      </ul>
      {open.length > SHOWN_MAX && <p class="aside">And {open.length - SHOWN_MAX} more.</p>}
    </section>
  );
}

function GiveUp({ end }: { readonly end: UnfinishedImport }) {
  const { connection, may, showToast } = useShared();
  const { prefix, last_full_number: number } = end;
  const save = async ({ reason = "", generated_by }: Readonly<Record<string, string>>): Promise<void> => {
    const { message, warning } = await connection.call(
      "giveUpImport",
      { prefix, last_full_number: number, reason, generated_by },
      { isSingleUse: true },
    );
    if (warning) showToast(`${message}. Warning: ${warning}`, "bad");
    else showToast(message);
  };
  return (
    <DialogButton
      label={`Give up ${number}`}
      title={`Give up the import up to ${number}`}
      action="Give up"
      if={may("operator")}
      isDangerous
      save={save}
    >
      <p>
        Draws then no longer skip to that number. If your previous system issued any of the numbers up to {number} that
        aren't imported yet, Folio issues them again.
      </p>
      <ReasonField example="a typo in the list" />
      <NameField />
    </DialogButton>
  );
}
