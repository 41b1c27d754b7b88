import { useState } from "preact/hooks";
import type { Api } from "../../api-calls/calls.js";
import { first, pages } from "../../api-calls/pages.js";
import type { AuditEntry, Request } from "../../api-calls/responses.js";
import { inTenant } from "../access.js";
import { describeAction, describeNumbers } from "../api/audit-record.js";
import { Empty, LoadState } from "../components/feedback.js";
import { ChoiceField, Field } from "../components/field.js";
import { NumberLink } from "../components/number-link.js";
import { type Column, Table } from "../components/table.js";
import { callerName, capitalised, instant } from "../format.js";
import { loadLists } from "../import/load-lists.js";
import { linkTo, showResults } from "../router.js";
import { useLoaded, useShared } from "../state.js";
import { readStates, withChanges } from "./document-numbers.js";
import { Patterns, usePattern } from "./patterns.js";

const PAGE = 50;

/** The filter's inputs, as [query parameter, label, input type]. */
const FIELDS = [
  ["prefix", "Sequence", "search"],
  ["document_ref", "Document", "search"],
  ["site", "Site", "search"],
  ["generated_by", "Person", "search"],
  ["from", "From", "date"],
  ["to", "Until", "date"],
] as const;

/** The choices of the "What" filter, as [the API's kind of record, label]. */
const KINDS: readonly (readonly [string, string])[] = [
  ["", "anything"],
  ["drawn", "numbers drawn"],
  ["reserved", "numbers reserved"],
  ["confirmed", "numbers confirmed"],
  ["released", "numbers released"],
  ["voided", "numbers voided"],
  ["reset", "counters moved"],
  ["configured", "settings changed"],
  ["periodClosed", "periods closed"],
  ["takenOver", "numbers imported"],
  ["importGivenUp", "imports given up"],
  ["deleted", "sequences deleted"],
  ["dateCorrected", "dates corrected"],
  ["explained", "explanations"],
  ["cluster", "keys, tenants, nodes and the clock"],
];

const COLUMNS: readonly Column<AuditEntry>[] = [
  {
    title: "When",
    cell: ({ time }) => <time dateTime={time}>{instant(time)}</time>,
    sortKey: ({ time }) => time,
    class: "short",
  },
  { title: "What", cell: (record) => capitalised(describeAction(record)), sortKey: describeAction },
  { title: "Sequence", cell: ({ prefix }) => prefix, sortKey: ({ prefix }) => prefix, class: "sequence" },
  { title: "Number", cell: NumbersCell, sortKey: describeNumbers },
  {
    title: "For document",
    cell: ({ prefix, document_ref: name = "" }) =>
      name !== "" && <a href={linkTo(["numbers"], { document_ref: name, prefix })}>{name}</a>,
    sortKey: ({ document_ref: document = "" }) => document,
  },
  { title: "By", cell: callerName, sortKey: callerName },
  { title: "Reason", cell: ({ reason = "" }) => reason, sortKey: ({ reason = "" }) => reason },
];

function NumbersCell(record: AuditEntry) {
  const { prefix, first_full_number: first, last_full_number: last = first } = record;
  if (first === undefined) return describeNumbers(record);
  return (
    <>
      <NumberLink prefix={prefix} text={first} />
      {last !== first && (
        <>
          {" to "}
          <span class="full-number">{last}</span>
        </>
      )}
    </>
  );
}

/** Converts a local day to the timestamp of its start. Other text is left for the API to reject. */
function startOfDay(text: string, daysLater: number): string {
  const date = new Date(`${text}T00:00`);
  if (Number.isNaN(date.getTime())) return text;
  date.setDate(date.getDate() + daysLater);
  return date.toISOString();
}

/**
 * Reads one page of records. The API's filter for a document leaves out voids and releases, whose records don't name
 * it. Without them, a document that was drawn again would look numbered twice, so they are added here.
 */
async function readActivity(client: Api, request: Request<"listAllRecords">) {
  if (!request.document_ref) {
    const page = await first(pages(client, "listAllRecords", request));
    const { records = [], next = null } = page ?? {};
    if (!records.some(({ kind }) => kind === "reset")) return { records, next, hasMore: false };
    return { records: await (await loadLists()).withCounterLabels(client, records), next, hasMore: false };
  }
  // A void can match these filters although its draw doesn't, so they are applied afterwards.
  const { kind, generated_by: person, from, ...wider } = request;
  const isWanted = (record: AuditEntry) =>
    (!kind || record.kind === kind) &&
    (!person || record.generated_by === person) &&
    (!from || Date.parse(record.time) >= Date.parse(from)) &&
    (!wider.to || Date.parse(record.time) < Date.parse(wider.to));
  for await (const { records: named, next } of pages(client, "listAllRecords", wider)) {
    const { numbers, hasMore } = await readStates(client, named);
    const records = withChanges(named, numbers).filter(isWanted);
    if (records.length > 0 || hasMore) return { records, next, hasMore };
  }
  return { records: [], next: null, hasMore: false };
}

/** Names the filters in use, such as "numbers voided, sequence INV". */
function describeFilters(query: URLSearchParams): string {
  const kind = KINDS.find(([name]) => name !== "" && name === query.get("kind"))?.[1];
  const fields = FIELDS.map(([name, label]) => query.get(name) && `${label.toLowerCase()} ${query.get(name)}`);
  return [kind, ...fields].filter(Boolean).join(", ");
}

/** Shows the audit trail, filtered by the route's query. */
export function AuditTrail({ query }: { readonly query: URLSearchParams }) {
  const shared = useShared();
  const { connection, may, tenant } = shared;
  const given = (name: string) => query.get(name) ?? "";
  const prefix = usePattern(query);
  const kinds = KINDS.filter(([kind]) => kind !== "cluster" || (may("administrator") && tenant === ""));
  const filters = {
    // The cast is safe, because the API rejects an unknown kind.
    kind: given("kind") as Request<"listAllRecords">["kind"],
    document_ref: given("document_ref"),
    site: given("site"),
    generated_by: given("generated_by"),
    from: startOfDay(given("from"), 0),
    to: startOfDay(given("to"), 1),
  };
  const after = given("after");
  const request = { ...filters, prefix, after, order: "desc", limit: PAGE, with_numbers: true } as const;
  const load = (signal: AbortSignal) => readActivity(connection.until(signal), request);
  const { value, error } = useLoaded(load, JSON.stringify(request));
  // On a phone the filters would fill the screen, so they start folded, and their summary names those in use.
  const [startsOpen] = useState(() => !matchMedia("(max-width: 40rem)").matches);
  const chosen = startsOpen ? "" : describeFilters(query);
  const filter = (event: SubmitEvent): void => {
    event.preventDefault();
    const wanted = [...new FormData(event.currentTarget as HTMLFormElement)];
    const fields = Object.fromEntries(wanted.map(([name, text]) => [name, String(text).trim()]));
    showResults(linkTo(["numbers"], { ...fields, prefix: inTenant(shared, fields["prefix"] ?? "") }));
  };
  return (
    <section class="card">
      <h2>Activity</h2>
      <Patterns page="numbers" shown={prefix} />
      <details class="filters" open={startsOpen}>
        <summary>Filters{chosen && `: ${chosen}`}</summary>
        <form class="draw" key={query.toString()} onSubmit={filter}>
          <ChoiceField label="What" name="kind" choices={kinds} chosen={given("kind")} />
          {FIELDS.map(([name, label, type]) => (
            <Field key={name} label={label} name={name} type={type} defaultValue={given(name)} />
          ))}
          <button type="submit">Show</button>
        </form>
      </details>
      <LoadState of={{ value, error }} text="Searching" />
      {value?.hasMore && (
        <p class="hint">Some voids and releases may be missing here. Search for a number to see its state.</p>
      )}
      {value?.records.length === 0 && <Empty>No {after && "earlier "}records match.</Empty>}
      {value !== undefined && value.records.length > 0 && (
        <Table
          label="Activity, newest first"
          rows={value.records}
          columns={COLUMNS}
          keyOf={(record) => record.message_id}
        />
      )}
      {value?.next != null && (
        <p>
          <a href={linkTo(["numbers"], { ...Object.fromEntries(query), after: value.next })}>Earlier records</a>
        </p>
      )}
    </section>
  );
}
