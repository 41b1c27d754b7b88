import type { Body, Status } from "../../admin/responses.js";
import { Empty, Failure } from "../components/feedback.js";
import { type Column, Table } from "../components/table.js";
import { capitalised, fieldLabel } from "../format.js";
import { useLoaded, useShared } from "../state.js";

/** Limits for the series searched and the counters shown. Beyond them, the user looks one up by name. */
const SERIES_MAX = 1000;
const SHOWN_MAX = 50;

interface Counter {
  readonly name: string;
  readonly next: string | null;
}

interface NextNumbersProps {
  readonly prefix: string;
  /** The field that the sequence counts by: site, partition or document_type. */
  readonly scope: string;
  /** The total drawn so far. A change reloads the list. */
  readonly drawn: number;
}

/** The next number of each site, or of whatever else has its own counter. */
export function NextNumbers({ prefix, scope, drawn }: NextNumbersProps) {
  const { connection } = useShared();
  const { value, error, reload } = useLoaded(async (signal) => {
    const { series } = await connection.get<Body<"validateNumbers">>("api/v1/validate", {
      query: { prefix, limit: SERIES_MAX },
      signal,
    });
    const begin = `${scope}=`;
    const keys = series.map(({ scope_key: key }) => key).filter((key) => key.startsWith(begin));
    const names = [...new Set(keys)].map((key) => key.slice(begin.length)).sort();
    const path = `api/v1/status/${encodeURIComponent(prefix)}`;
    const shown = names.slice(0, SHOWN_MAX).map(async (name) => {
      const { next_full_number: next } = await connection.get<Status>(path, { query: { [scope]: name }, signal });
      return { name, next };
    });
    return { counters: await Promise.all(shown), more: names.length - shown.length };
  }, `${prefix} ${scope} ${drawn}`);
  const columns: readonly Column<Counter>[] = [
    { title: capitalised(fieldLabel(scope)), cell: ({ name }) => name, sortKey: ({ name }) => name },
    { title: "Next number", cell: ({ next }) => next ?? "none left", class: "full-number" },
  ];
  if (value === undefined) return <Failure error={error} onRetry={reload} />;
  if (value.counters.length === 0) return <Empty>No {fieldLabel(scope)} has drawn a number yet.</Empty>;
  return (
    <section class="card">
      <h2>Next number of each {fieldLabel(scope)}</h2>
      <Table
        label={`Next number of each ${fieldLabel(scope)}`}
        rows={value.counters}
        columns={columns}
        keyOf={({ name }) => name}
      />
      {value.more > 0 && <p class="aside">And {value.more} more.</p>}
    </section>
  );
}
