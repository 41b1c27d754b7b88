import { rangeText } from "../../admin/period-report.js";
import type { Body } from "../../admin/responses.js";
import { hasUnconfirmed, readUnconfirmed, readUnconfirmedOf, type Unconfirmed } from "../../admin/unconfirmed.js";
import { coversScope } from "../access.js";
import type { Connection } from "../api/connection.js";
import { Failure } from "../components/feedback.js";
import { NumberLink } from "../components/number-link.js";
import { type Column, Table } from "../components/table.js";
import { instant, recentMonths } from "../format.js";
import { NumberAction } from "../numbers/number-actions.js";
import { useLoaded, useShared } from "../state.js";
import { loadFigures } from "./report.js";

const SHOWN = 50;
const MONTHS_MAX = 24;
/** The documents of newer numbers may still be being saved. */
const AGE_MS = 3_600_000;

/**
 * Where callers don't confirm, every real invoice is unconfirmed, so only a month's report can tell whether a number needs attention.
 * Reports are expensive, so a short list decides which to load. A long one may hide later months.
 */
async function load(connection: Connection, prefix: string, signal: AbortSignal) {
  const reader = connection.reader(signal);
  const selection = { before: new Date(Date.now() - AGE_MS).toISOString(), most: SHOWN };
  const all = await readUnconfirmed(reader, prefix, selection);
  // Nodes of 0.10.0 send no date.
  const monthOf = (entry: Partial<Unconfirmed>) => entry.document_date?.slice(0, "2026-11".length) ?? "";
  const months = new Set([...all.entries.map(monthOf), ...(all.isComplete ? [] : recentMonths(0))]);
  const { closings } = await connection.get<Body<"listClosings">>(`api/v1/periods/${encodeURIComponent(prefix)}`, {
    signal,
  });
  // This only saves loading a report, so it may miss a short month.
  const isFinal = (month: string) =>
    closings.some(
      ({ mode, first_day: first, last_day: last }) =>
        mode === "hard" && first <= `${month}-01` && last >= `${month}-31`,
    );
  const open = [...months].filter((month) => month !== "" && !isFinal(month));
  const entries: Unconfirmed[] = [];
  for (const month of open.sort().slice(-MONTHS_MAX)) {
    const report = await loadFigures(connection, prefix, month, signal);
    if (!hasUnconfirmed(report)) continue;
    const own = all.isComplete ? all : await readUnconfirmedOf(reader, report, selection);
    entries.push(...own.entries.filter((entry) => monthOf(entry) === month));
    if (entries.length > SHOWN || !own.isComplete) return { entries: entries.slice(0, SHOWN), isComplete: false };
  }
  return { entries, isComplete: true };
}

/** Numbers that were drawn but never confirmed, in a sequence whose callers confirm. Shows nothing if there are none. */
export function UnconfirmedNumbers({ prefix, onSettled }: { readonly prefix: string; readonly onSettled: () => void }) {
  const shared = useShared();
  const { value, error, reload } = useLoaded((signal) => load(shared.connection, prefix, signal), prefix);
  if (error === undefined && !value?.entries.length) return null;
  const done = (): void => {
    reload();
    onSettled();
  };
  const actions = ({ first_full_number: fullNumber, message_id: messageId }: Unconfirmed) => (
    <span class="buttons">
      {(["confirm", "void"] as const).map((kind) => (
        <NumberAction key={kind} {...{ kind, prefix, fullNumber, messageId }} onDone={done} />
      ))}
    </span>
  );
  const columns: readonly Column<Unconfirmed>[] = [
    {
      title: "Number",
      cell: (entry) =>
        entry.count === 1 ? <NumberLink prefix={prefix} text={entry.first_full_number} /> : rangeText(entry),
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
        These were drawn over an hour ago and never confirmed. Confirm a number if its document exists. Otherwise void
        it.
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
