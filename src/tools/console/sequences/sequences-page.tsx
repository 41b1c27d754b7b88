import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import { ANY, withTenant } from "../../../sequence/public/names.js";
import { collect, items } from "../../api-calls/pages.js";
import type { Body, Request } from "../../api-calls/responses.js";
import { inTenant } from "../access.js";
import { Opener } from "../components/dialog-button.js";
import { Empty, LoadState } from "../components/feedback.js";
import { type Column, Table } from "../components/table.js";
import { count, fieldLabel } from "../format.js";
import { linkTo } from "../router.js";
import { useDebounced, useLoaded, useShared } from "../state.js";
import { Suspension } from "../tenants/tenant-actions.js";
import { DrawButton, useCanDraw } from "./drawing/draw.js";
import { SequenceForm } from "./form/sequence-form.js";
import { NoNextNumber } from "./refusal.js";

const PAGE = 25;
const SHARED_MAX = 1000;
const EVERY_MS = 3000;
const ACTIVITY_EVERY_MS = 5000;

type SequencePage = Body<"listSequences">;
type Listed = SequencePage["sequences"][number];
type Activity = Body<"listActivity">["sequences"][number];

interface Found extends SequencePage {
  /** The query that selected this page. */
  readonly page: Request<"listActivity">;
}

/** All sequences, a page at a time: there may be very many. */
export function SequencesPage({ query }: { readonly query: URLSearchParams }) {
  const shared = useShared();
  const { connection, may, tenant } = shared;
  // The search text in the URL. `search` is what the box holds, and `wanted` is that text once typing has paused.
  const searched = query.get("starts") ?? "";
  const [search, setSearch] = useState(searched);
  const wanted = useDebounced(search.trim());
  // A new search starts at its first page.
  const after = wanted === searched ? (query.get("after") ?? "") : "";
  const { value, error } = useLoaded<Found>(
    async (signal) => {
      const find = async (start: string): Promise<Found> => {
        const page = { after, starts_with: inTenant(shared, start) || withTenant(tenant, ""), limit: PAGE };
        return { ...(await connection.call("listSequences", { ...page, with_status: true }, { signal })), page };
      };
      const found = await find(wanted);
      // Most prefixes are uppercase, but few people type them that way.
      const capitals = wanted.toUpperCase();
      return found.sequences.length > 0 || capitals === wanted ? found : find(capitals);
    },
    `${after} ${tenant} ${wanted}`,
    EVERY_MS,
  );
  return (
    <>
      <div class="title">
        <h1>Sequences</h1>
        <input
          type="search"
          aria-label="Search sequences by prefix"
          placeholder="Prefix begins with …"
          value={search}
          onInput={(event) => setSearch(event.currentTarget.value)}
        />
        <Suspension />
        <Opener label="New sequence" class="primary" if={may("operator", "allSites")}>
          {(close) => <SequenceForm onClose={close} />}
        </Opener>
      </div>
      <LoadState of={{ value, error }} />
      {value !== undefined && (
        <SequenceTable sequences={value.sequences} page={value.page} isSearched={wanted !== ""} />
      )}
      {value !== undefined && (after !== "" || value.next !== null) && (
        <nav class="pager" aria-label="More sequences">
          {after !== "" && <a href={linkTo(["sequences"], { starts: wanted })}>First page</a>}
          {value.next !== null && <a href={linkTo(["sequences"], { after: value.next, starts: wanted })}>Next page</a>}
        </nav>
      )}
      {tenant !== "" && wanted + after === "" && value?.next === null && <UnusedCopies used={value.sequences} />}
    </>
  );
}

/** Links to the shared sequences that the tenant hasn't used yet, so that its old numbers can be imported first. */
function UnusedCopies({ used }: { readonly used: readonly Listed[] }) {
  const { connection, tenant } = useShared();
  const { value } = useLoaded(
    (signal) =>
      collect(items(connection.until(signal), "listSequences", { prefix: ANY }), SHARED_MAX, (one) => one.per_tenant),
    "shared",
  );
  const copies = (value?.entries ?? []).map((one) => withTenant(tenant, one.prefix));
  const unused = copies.filter((copy) => !used.some(({ prefix }) => prefix === copy));
  if (unused.length === 0) return null;
  return (
    <p class="buttons">
      Not used yet:
      {unused.map((prefix) => (
        <a key={prefix} href={linkTo(["sequences", prefix])}>
          {prefix}
        </a>
      ))}
    </p>
  );
}

interface TableProps {
  readonly sequences: readonly Listed[];
  readonly page: Found["page"];
  readonly isSearched: boolean;
}

function SequenceTable({ sequences, page, isSearched }: TableProps) {
  const { connection } = useShared();
  const canDraw = useCanDraw();
  // Loaded after the sequences, because the first call may have to count a whole day of draws.
  const { value: recent } = useLoaded(
    (signal) => connection.call("listActivity", page, { signal }),
    JSON.stringify(page),
    ACTIVITY_EVERY_MS,
  );
  const activity = new Map(recent?.sequences.map((sequence) => [sequence.prefix, sequence]));
  if (sequences.length === 0) {
    return <Empty>{isSearched ? "No sequences match." : "There are no sequences yet."}</Empty>;
  }
  const columns: readonly Column<Listed>[] = [
    {
      title: "Sequence",
      cell: ({ prefix, description, per_tenant: isShared }) => (
        <>
          <a href={linkTo(["sequences", prefix])}>{prefix}</a>
          <span class="aside">{[description, isShared && "copied for each tenant"].filter(Boolean).join(", ")}</span>
        </>
      ),
      sortKey: ({ prefix }) => prefix,
    },
    { title: "Next number", cell: nextNumberCell, class: "full-number" },
    { title: "Today", cell: ({ prefix }) => <Today activity={activity.get(prefix)} />, class: "wide" },
    {
      title: "Issued",
      cell: ({ status, gap_policy: policy }) => (
        <>
          {status === undefined ? "…" : count(status.total_generated)}
          {policy === "reuse" && <span class="aside">counting redraws</span>}
        </>
      ),
      sortKey: ({ status }) => status?.total_generated ?? 0,
      class: "number wide",
    },
    { title: "Restarts", cell: ({ reset_rule: rule }) => rule, sortKey: ({ reset_rule: rule }) => rule, class: "wide" },
    {
      title: "Actions",
      cell: (one) => canDraw(one) && <DrawButton definition={one} />,
      class: "number",
    },
  ];
  return <Table label="Sequences" rows={sequences} columns={columns} keyOf={({ prefix }) => prefix} />;
}

function nextNumberCell({
  is_active: isActive,
  scope,
  status,
  tenant_required: isForTenants,
}: Listed): ComponentChildren {
  if (!isActive) return <span class="aside">deactivated</span>;
  if (isForTenants) return <span class="aside">one for each tenant</span>;
  if (scope !== "global" && !status?.paused) return <span class="aside">one for each {fieldLabel(scope)}</span>;
  return status?.next_full_number ?? <NoNextNumber status={status} />;
}

function Today({ activity }: { readonly activity: Activity | undefined }) {
  if (activity === undefined) return null;
  return (
    <span class="today">
      {count(activity.drawn_today)} <Spark values={activity.drawn_by_hour} label="the last 24 hours" />
    </span>
  );
}

interface SparkProps {
  readonly values: readonly number[];
  /** The text alternative for screen readers. */
  readonly label: string;
}

const HEIGHT = 24;
const BAR = 4;

/** A small row of bars. */
function Spark({ values, label }: SparkProps) {
  const max = Math.max(1, ...values);
  return (
    <svg class="spark" viewBox={`0 0 ${values.length * BAR} ${HEIGHT}`} role="img" aria-label={label}>
      {values.map((value, index) => {
        const height = value === 0 ? 1 : Math.max(2, (value / max) * HEIGHT);
        const isNone = value === 0;
        return (
          <rect
            key={index}
            class={isNone ? "none" : ""}
            x={index * BAR}
            y={HEIGHT - height}
            width={BAR - 1}
            height={height}
          />
        );
      })}
    </svg>
  );
}
