import { isDraw } from "../../../../sequence/public/reports.js";
import type { Api } from "../../../api-calls/calls.js";
import { documentCell } from "../../../api-calls/draws.js";
import type { AuditEntry, FoundNumbers } from "../../../api-calls/responses.js";
import { CallFailure } from "../../api/connection.js";
import { LoadState } from "../../components/feedback.js";
import { NumberLink } from "../../components/number-link.js";
import { type Column, Table } from "../../components/table.js";
import { capitalised, instant, pluralize } from "../../format.js";
import { readStates } from "../../numbers/document-numbers.js";
import { useLoaded, useShared } from "../../state.js";

const SHOWN = 5;
/** How many of the latest records are searched for draws. */
const RECORDS_MAX = 500;
const EVERY_MS = 10_000;

/** The largest batch whose states are all read. Each number takes a request. */
const STATES_MAX = 5;

type Found = FoundNumbers["numbers"][number];

/** A draw's last number. */
interface Recent extends Found {
  /** The state of each number of a small batch. */
  readonly states?: readonly string[];
}

/** Loads the last number of each recent draw, with the state that it has now. */
async function loadRecent(api: Api, prefix: string): Promise<readonly Recent[]> {
  const { records } = await api.call("listRecords", { prefix, order: "desc", limit: RECORDS_MAX });
  const lookUp = async (record: AuditEntry): Promise<readonly Recent[]> => {
    const { last_full_number: text, ranges, message_id: id, count = 1 } = record;
    if (count > 1 && count <= STATES_MAX) {
      const { numbers, hasMore } = await readStates(api, [record]);
      const last = numbers.at(-1);
      if (last !== undefined && !hasMore) return [{ ...last, states: numbers.map(({ state }) => state) }];
    }
    // A reservation's record has no formatted numbers.
    const number = text === undefined ? { counter: ranges?.at(-1)?.last_counter } : { full_number: text };
    try {
      const found = await api.call("findNumbers", { prefix, ...number });
      return "numbers" in found ? found.numbers.filter((one) => one.message_id === id).slice(0, 1) : [];
    } catch (error) {
      if (error instanceof CallFailure && error.status === 404) return [];
      throw error;
    }
  };
  // A reservation with late binding, and the start of an import, have no numbers yet.
  const draws = records.filter((record) => isDraw(record) && record.ranges?.length);
  return (await Promise.all(draws.slice(0, SHOWN).map(lookUp))).flat();
}

/** "Issued", or for a batch "1 confirmed, 1 released, 1 issued". Of a large batch, only the last number's is known. */
function describeState({ state, states, count, imported }: Recent): string {
  const origin = imported ? " (imported)" : "";
  if (states === undefined) return `${count > 1 ? `Last number: ${state}` : capitalised(state)}${origin}`;
  const tally = [...new Set(states)].map((one) => `${states.filter((other) => other === one).length} ${one}`);
  return tally.join(", ") + origin;
}

const COLUMNS: readonly Column<Recent>[] = [
  {
    title: "Number",
    cell: ({ prefix, full_number: text, count }) => (
      <>
        <NumberLink prefix={prefix} text={text} />
        {count > 1 && <span class="aside">last of {pluralize(count, "number")}</span>}
      </>
    ),
  },
  { title: "State", cell: describeState },
  { title: "Document", cell: documentCell },
  { title: "Dated", cell: ({ document_date: date }) => date, class: "short" },
  { title: "Drawn", cell: ({ generated_at: time }) => instant(time), class: "short wide" },
];

/** Lists a sequence's latest numbers. */
export function RecentNumbers({ prefix }: { readonly prefix: string }) {
  const { connection } = useShared();
  const { value, error } = useLoaded((signal) => loadRecent(connection.until(signal), prefix), prefix, EVERY_MS);
  const hasDates = value?.some(({ document_date: date }) => date !== "");
  const columns = COLUMNS.filter(({ title }) => title !== "Dated" || hasDates);
  return (
    <section class="card">
      <h2>Recent numbers</h2>
      <LoadState of={{ value, error }} />
      {value?.length === 0 && <p class="aside">No numbers were drawn recently.</p>}
      {value !== undefined && value.length > 0 && (
        <Table label="Recent numbers" rows={value} columns={columns} keyOf={({ message_id: id }) => id} />
      )}
    </section>
  );
}
