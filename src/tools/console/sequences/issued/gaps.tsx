import type { Api } from "../../../api-calls/calls.js";
import { collect, first, items, pages } from "../../../api-calls/pages.js";
import type { Gap } from "../../../api-calls/responses.js";
import { coversNumber } from "../../access.js";
import { DialogButton } from "../../components/dialog-button.js";
import { LoadState } from "../../components/feedback.js";
import { Field, NameField, ReasonField } from "../../components/field.js";
import { NumberLink } from "../../components/number-link.js";
import { type Column, Table } from "../../components/table.js";
import { callerName, capitalised, instant, pluralize } from "../../format.js";
import { useLoaded, useShared } from "../../state.js";
import { ExplainGap } from "./explain-gap.js";

const SHOWN = 20;
const RESERVED_MAX = 1000;
const DONE = { confirm: ["is in use", "are in use"], release: ["was released", "were released"] } as const;

/** Loads the oldest gaps. Reserved numbers come first however new they are, because only they can still be settled. */
async function loadGaps(api: Api, prefix: string) {
  const { gaps = [], next = null } = (await first(pages(api, "listGaps", { prefix, limit: SHOWN }))) ?? {};
  const { entries: reserved, isComplete } =
    next === null
      ? { entries: gaps.filter(({ state }) => state === "reserved"), isComplete: true }
      : await collect(items(api, "listGaps", { prefix, state: "reserved" }), RESERVED_MAX);
  const settled = gaps.filter(({ state }) => state !== "reserved");
  return { gaps: [...reserved, ...settled], hasMore: next !== null, hasAllReserved: isComplete };
}

/** Numbers that no document carries, and why. */
export function Gaps({ prefix }: { readonly prefix: string }) {
  const shared = useShared();
  const { connection, may } = shared;
  const maySettle = ({ scope_key: key }: Gap) => may("drawer") && coversNumber(shared, key);
  const { value, error } = useLoaded((signal) => loadGaps(connection.until(signal), prefix), prefix);
  /** All numbers of a gap's reservation, which can be spread over several rows. */
  const reservedWith = ({ message_id: id }: Gap): string => {
    const rows = value?.gaps.filter((gap) => gap.state === "reserved" && gap.message_id === id) ?? [];
    return [...rows.map(gapText), ...(value?.hasAllReserved ? [] : ["and any others of this reservation"])].join(", ");
  };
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
        gap.state === "skipped" ? (
          <ExplainGap prefix={prefix} gap={gap} />
        ) : (
          gap.state === "reserved" &&
          maySettle(gap) && <Reserved prefix={prefix} id={gap.message_id} numbers={reservedWith(gap)} />
        ),
    },
  ];
  return (
    <section class="card">
      <h2>Gaps</h2>
      <LoadState of={{ value, error }} />
      {value?.gaps.length === 0 && <p class="aside">None: no number was released, voided, skipped or left reserved.</p>}
      {value !== undefined && value.gaps.length > 0 && (
        <Table
          label="Gaps"
          rows={value.gaps}
          columns={columns}
          keyOf={({ message_id: id, first_counter: first }) => `${id} ${first}`}
        />
      )}
      {value?.hasMore && (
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

function gapText({ count, first_full_number: first, last_full_number: last }: Gap): string {
  if (first === null) return pluralize(count, "number");
  return count === 1 ? first : `${first} to ${last}`;
}

/** The buttons for a reservation, which expires unless it is confirmed in time. They settle all of its numbers. */
function Reserved({ prefix, id, numbers }: Readonly<Record<"prefix" | "id" | "numbers", string>>) {
  const { connection, showToast } = useShared();
  const settle = (action: keyof typeof DONE) => async (fields: Readonly<Record<string, string>>) => {
    // A reservation's id is its sequence and the id of its audit record, as in INV~31-0.
    const { count, full_number: first } = await connection.call(`${action}Reservation`, {
      ...fields,
      id: `${prefix}~${id}`,
    });
    const [one, many] = DONE[action];
    showToast(`${prefix}: ${count === 1 ? `${first} ${one}` : `${pluralize(count, "number")} ${many}`}`);
  };
  return (
    <span class="buttons">
      <DialogButton label="Use" title={`Use ${numbers} of ${prefix}`} action="Use it" save={settle("confirm")}>
        <Field label="Document" name="document_ref" required maxLength={200} placeholder="the document's id" />
      </DialogButton>
      <DialogButton
        label="Release"
        title={`Release ${numbers} of ${prefix}`}
        action="Release"
        isDangerous
        save={settle("release")}
      >
        <ReasonField example="the order was cancelled" />
        <NameField />
      </DialogButton>
    </span>
  );
}
