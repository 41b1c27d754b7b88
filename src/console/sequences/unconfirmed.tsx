import type { Unconfirmed } from "../../admin/responses.js";
import { coversScope } from "../access.js";
import { Failure } from "../components/feedback.js";
import { NumberLink } from "../components/number-link.js";
import { type Column, Table } from "../components/table.js";
import { instant } from "../format.js";
import { NumberAction } from "../numbers/number-actions.js";
import { useLoaded, useShared } from "../state.js";
import { loadUnsettled } from "./report.js";

/** Numbers that were drawn but never confirmed, in a sequence whose callers confirm. Shows nothing if there are none. */
export function UnconfirmedNumbers({ prefix, onSettled }: { readonly prefix: string; readonly onSettled: () => void }) {
  const shared = useShared();
  const { value, error, reload } = useLoaded((signal) => loadUnsettled(shared.connection, prefix, signal), prefix);
  if (error === undefined && !value?.entries.length) return null;
  const done = (): void => {
    reload();
    onSettled();
  };
  // Folio also voids a confirmed number, and an application may have confirmed this one since the list was loaded.
  const requireUnconfirmed = async (fullNumber: string): Promise<void> => {
    const { entries } = await loadUnsettled(shared.connection, prefix, new AbortController().signal);
    if (entries.some((entry) => entry.first_full_number === fullNumber)) return;
    throw new Error(`${fullNumber} has been confirmed or voided in the meantime, so nothing was changed.`);
  };
  const actions = ({ first_full_number: fullNumber, message_id: messageId }: Unconfirmed) => (
    <span class="buttons">
      {(["confirm", "void"] as const).map((kind) => (
        <NumberAction
          key={kind}
          {...{ kind, prefix, fullNumber, messageId }}
          check={() => requireUnconfirmed(fullNumber)}
          onDone={done}
        />
      ))}
    </span>
  );
  const columns: readonly Column<Unconfirmed>[] = [
    {
      title: "Number",
      cell: (entry) =>
        entry.count === 1 ? (
          <NumberLink prefix={prefix} text={entry.first_full_number} />
        ) : (
          `${entry.first_full_number} to ${entry.last_full_number}`
        ),
    },
    { title: "Document", cell: ({ document_ref: document }) => document || "none" },
    { title: "Dated", cell: ({ document_date: date }) => date, class: "short" },
    { title: "Drawn", cell: ({ generated_at: time }) => instant(time), class: "short" },
    { title: "Actions", cell: (entry) => coversScope(shared, entry.scope_key) && actions(entry) },
  ];
  return (
    <section class="card">
      <h2>Unconfirmed numbers</h2>
      <p class="hint">
        These were drawn over an hour ago and never confirmed. Confirm a number if its document exists. Void it only if
        no document or draft has it.
      </p>
      <Failure error={error} onRetry={reload} />
      {value !== undefined && (
        <Table
          label="Unconfirmed numbers"
          rows={value.entries}
          columns={columns}
          keyOf={(entry) => `${entry.message_id} ${entry.first_counter}`}
        />
      )}
      {value?.isComplete === false && <p class="aside">There are more. They appear as you settle these.</p>}
    </section>
  );
}

/** @param lines a warning, and then one line for each draw */
export function UnconfirmedWarning({ lines: [warning, ...draws] }: { readonly lines: readonly string[] }) {
  if (warning === undefined) return null;
  return (
    <>
      <p class="failure">{warning}</p>
      <ul class="log">
        {draws.map((line) => (
          <li key={line}>{line}</li>
        ))}
      </ul>
    </>
  );
}
