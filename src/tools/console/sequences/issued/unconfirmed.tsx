import { type Closing, closingOf } from "../../../api-calls/closings.js";
import { documentCell, originText } from "../../../api-calls/draws.js";
import type { Unconfirmed } from "../../../api-calls/responses.js";
import { coversNumber } from "../../access.js";
import { Failure, Working } from "../../components/feedback.js";
import { NumberLink } from "../../components/number-link.js";
import { type Column, Table } from "../../components/table.js";
import { instant } from "../../format.js";
import { NumberAction } from "../../numbers/number-actions.js";
import { useLoaded, useShared } from "../../state.js";
import { isRecent, loadUnsettled, type Report } from "../reports/report.js";

/** Numbers that were drawn but never confirmed, in a sequence whose callers confirm. Shows nothing if there are none. */
export function UnconfirmedNumbers({ prefix }: { readonly prefix: string }) {
  const { connection } = useShared();
  const { value, error } = useLoaded((signal) => loadUnsettled(connection, prefix, signal), prefix);
  if ((value ?? error) === undefined) return <Working>Checking for unconfirmed numbers</Working>;
  if (error === undefined && !value?.entries.length) return null;
  return (
    <section class="card">
      <h2>Unconfirmed numbers</h2>
      <p class="hint">These were drawn over an hour ago and never confirmed.</p>
      <Failure error={error} />
      {value !== undefined && <UnconfirmedTable prefix={prefix} {...value} />}
    </section>
  );
}

/** Accounts for all unconfirmed numbers of a report's period, however recent. Shows nothing if there are none. */
export function PeriodUnconfirmed({ report }: { readonly report: Report }) {
  return (
    <>
      {report.owned && <p class="hint no-print">{report.owned.text}</p>}
      <NumbersToSettle report={report} />
    </>
  );
}

function NumbersToSettle({ report: { figures, closings, unconfirmed } }: { readonly report: Report }) {
  if (unconfirmed === undefined) return null;
  return (
    <div class="card unconfirmed no-print">
      <h2>Unconfirmed numbers of {figures.prefix}</h2>
      {unconfirmed.count > 0 && <p class="failure">{unconfirmed.warning}</p>}
      {"entries" in unconfirmed ? (
        <UnconfirmedTable prefix={figures.prefix} closings={closings} {...unconfirmed} />
      ) : (
        <Failure error={unconfirmed.error} />
      )}
    </div>
  );
}

interface TableProps {
  readonly prefix: string;
  readonly entries: readonly Unconfirmed[];
  readonly advice: readonly string[];
  readonly isComplete: boolean;
  readonly closings: readonly Closing[];
  /** The cluster's time when the list was loaded. */
  readonly now: number;
}

function UnconfirmedTable({ prefix, entries, advice, isComplete, closings, now }: TableProps) {
  const shared = useShared();
  // A number can't be voided if its day is closed permanently. Check each date, since that can apply to just a part of
  // the period.
  const kindsOn = (date: string) =>
    closingOf(closings, [date])?.mode === "hard" ? (["confirm"] as const) : (["confirm", "void"] as const);
  const actions = ({ first_full_number: fullNumber, message_id: messageId, document_date: date }: Unconfirmed) => (
    <span class="buttons">
      {kindsOn(date).map((kind) => (
        <NumberAction key={kind} {...{ kind, prefix, fullNumber, messageId }} state="issued" />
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
    {
      title: "Document",
      cell: (entry) => (
        <>
          {documentCell(entry) || "none"}
          <span class="aside">{originText(entry)}</span>
        </>
      ),
    },
    { title: "Dated", cell: ({ document_date: date }) => date, class: "short" },
    {
      title: "Drawn",
      cell: ({ generated_at: time }) => (
        <>
          <time>{instant(time)}</time>
          {isRecent(time, now) && <span class="aside">In the last hour: its document may not be saved yet.</span>}
        </>
      ),
    },
    { title: "Actions", cell: (entry) => coversNumber(shared, entry.scope_key) && actions(entry) },
  ];
  return (
    <>
      {advice.map((text) => (
        <p key={text} class="hint">
          {text}
        </p>
      ))}
      <Table
        label="Unconfirmed numbers"
        rows={entries}
        columns={columns}
        keyOf={(entry) => `${entry.message_id} ${entry.first_counter}`}
      />
      {!isComplete && <p class="aside">There are more. They appear as you settle these.</p>}
    </>
  );
}
