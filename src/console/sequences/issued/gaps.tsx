import { first, pages } from "../../../api-calls/pages.js";
import type { Gap } from "../../../api-calls/responses.js";
import { coversNumber } from "../../access.js";
import { DialogButton } from "../../components/dialog-button.js";
import { LoadState } from "../../components/feedback.js";
import { Field, NameField, ReasonField } from "../../components/field.js";
import { NumberLink } from "../../components/number-link.js";
import { type Column, Table } from "../../components/table.js";
import { callerName, capitalised, instant, pluralize } from "../../format.js";
import { useLoaded, useShared } from "../../state.js";

interface GapsProps {
  readonly prefix: string;
  /** The parent increments this to reload the list. */
  readonly round: number;
  readonly onSettled: () => void;
}

const SHOWN = 20;

/** Numbers that no document carries, and why. */
export function Gaps({ prefix, round, onSettled }: GapsProps) {
  const shared = useShared();
  const { connection, may } = shared;
  const maySettle = ({ scope_key: key }: Gap) => may("drawer") && coversNumber(shared, key);
  const load = (signal: AbortSignal) => first(pages(connection.until(signal), "listGaps", { prefix, limit: SHOWN }));
  const { value, error, reload } = useLoaded(load, `${prefix} ${round}`);
  const columns: readonly Column<Gap>[] = [
    {
      title: "Number",
      cell: (gap) => <GapNumbers prefix={prefix} gap={gap} />,
      sortKey: ({ first_counter: first }) => first,
    },
    { title: "State", cell: ({ state }) => capitalised(state), sortKey: ({ state }) => state, class: "short" },
    {
      title: "Since",
      cell: ({ since }) => (since === null ? "–" : instant(since)),
      sortKey: ({ since }) => since ?? "",
      class: "short",
    },
    { title: "By", cell: (gap) => (gap.generated_by || gap.principal ? callerName(gap) : "") },
    { title: "Reason", cell: ({ reason }) => reason },
    {
      title: "Actions",
      cell: (gap) =>
        gap.state === "reserved" && maySettle(gap) && <Reserved prefix={prefix} gap={gap} onSettled={onSettled} />,
    },
  ];
  return (
    <section class="card">
      <h2>Gaps</h2>
      <LoadState of={{ value, error, reload }} />
      {value?.gaps.length === 0 && <p class="aside">None: no number was released, voided, skipped or left reserved.</p>}
      {value !== undefined && value.gaps.length > 0 && (
        <Table
          label="Gaps"
          rows={value.gaps}
          columns={columns}
          keyOf={({ message_id: id, first_counter: first }) => `${id} ${first}`}
        />
      )}
      {value?.next != null && (
        <p class="aside">
          There are more. <code>folio gaps {prefix}</code> lists them all.
        </p>
      )}
    </section>
  );
}

function GapNumbers({ prefix, gap }: { readonly prefix: string; readonly gap: Gap }) {
  const { count, first_full_number: first, last_full_number: last } = gap;
  if (first === null) {
    const { first_counter_text: from = gap.first_counter, last_counter_text: to = gap.last_counter } = gap;
    const series = [gap.scope_key.replace("=", " "), gap.period].filter(Boolean).join(", ");
    const of = series === "" ? "" : ` of ${series}`;
    return <>{count === 1 ? `no. ${from}${of}` : `no. ${from} to ${to}${of} (${pluralize(count, "number")})`}</>;
  }
  if (count === 1) return <NumberLink prefix={prefix} text={first} />;
  return (
    <>
      <span class="full-number">{first}</span> to <span class="full-number">{last}</span> ({pluralize(count, "number")})
    </>
  );
}

/** A reserved number, which expires unless it is confirmed in time. */
function Reserved({ prefix, gap, onSettled }: { readonly prefix: string } & { gap: Gap; onSettled: () => void }) {
  const { connection, showToast } = useShared();
  const numbers = gap.first_full_number ?? pluralize(gap.count, "number");
  const settle = (action: "confirm" | "release", done: string) => async (fields: Readonly<Record<string, string>>) => {
    // A reservation's id is its sequence and the id of its audit record, as in INV~31-0.
    await connection.call(`${action}Reservation`, { ...fields, id: `${prefix}~${gap.message_id}` });
    showToast(`${prefix}: ${numbers} ${done}`);
    onSettled();
  };
  return (
    <span class="buttons">
      <DialogButton
        label="Use"
        title={`Use ${numbers} of ${prefix}`}
        action="Use it"
        save={settle("confirm", "is in use")}
      >
        <Field label="Document" name="document_ref" required maxLength={200} placeholder="the document's id" />
      </DialogButton>
      <DialogButton
        label="Release"
        title={`Release ${numbers} of ${prefix}`}
        action="Release"
        isDangerous
        save={settle("release", "was released")}
      >
        <ReasonField example="the order was cancelled" />
        <NameField />
      </DialogButton>
    </span>
  );
}
