import { useState } from "preact/hooks";
import { RECONCILE_FIRST } from "../../api-calls/closings.js";
import { recentMonths } from "../../api-calls/today.js";
import { Empty, Failure, LoadState } from "../components/feedback.js";
import { type Column, Table } from "../components/table.js";
import { capitalised, count, pluralize } from "../format.js";
import { CompareList } from "../import/compare-list.js";
import type { Verdict } from "../import/comparisons.js";
import { linkTo } from "../router.js";
import { PeriodForm } from "../sequences/reports/closings.js";
import { periodName, type Review } from "../sequences/reports/report.js";
import { useLoaded, useShared, useToday } from "../state.js";
import { CloseTogether } from "./close-together.js";
import { ClosedReports } from "./closed-reports.js";
import { loadRows, type Row, type Selection, startComparison, withVerdict } from "./months.js";

const STATES = { work: "Needs work", ready: "Ready to close", soft: "Closed", hard: "Closed permanently" } as const;

/** One month of all sequences that the key can see, a page at a time. */
export function MonthEndPage({ query }: { readonly query: URLSearchParams }) {
  const { tenant, isFixed } = useShared();
  const { value: today, error } = useToday();
  if (today === undefined) return <LoadState of={{ value: today, error }} />;
  const period = query.get("month") || (recentMonths(today.day, 1)[0] ?? "");
  const after = query.get("after") ?? "";
  return (
    <>
      <div class="title">
        <h1>Month-end: {periodName(period)}</h1>
        {tenant !== "" && !isFixed && (
          <span class="aside">
            Only {tenant}. <a href={linkTo(["month-end"], { month: period, tenant: "" })}>Show all tenants</a>
          </span>
        )}
      </div>
      <p class="hint">
        {RECONCILE_FIRST}. To do that, choose <b>Compare a list</b> in each row.
      </p>
      <Month key={`${period} ${after}`} period={period} after={after} today={today.day} />
    </>
  );
}

function Month({ period, after, today }: Selection & { readonly today: string }) {
  const shared = useShared();
  const [progress, setProgress] = useState("");
  const [failures, setFailures] = useState<readonly string[]>([]);
  // Incrementing `round` loads the rows again. Unlike `readAgain`, it hides the old rows meanwhile, so the
  // user can't save reports from before a close as the final ones.
  const [round, setRound] = useState(0);
  // A comparison reads its own row again.
  const [compared, setCompared] = useState<ReadonlyMap<string, Row>>(new Map());
  const refresh = (notClosed: readonly string[] = []): void => {
    setFailures(notClosed);
    setProgress("");
    setRound((before) => before + 1);
  };
  const onProgress = (done: number, total: number) => setProgress(`: ${done} of ${total}`);
  const load = (signal: AbortSignal): ReturnType<typeof loadRows> =>
    loadRows(shared, { period, after }, rows, onProgress, signal);
  const { value, error, readNow } = useLoaded(load, `${round}`);
  const rows = newestRows(value?.rows ?? [], compared);
  const show = (month: string): void => {
    if (month === period) refresh();
    else location.hash = linkTo(["month-end"], { month });
  };
  const form = <PeriodForm today={today} period={period} action="Show" onChoice={show} />;
  if (value === undefined) {
    return (
      <>
        {form}
        <LoadState of={{ value, error }} text={`Checking the sequences${progress}`} />
      </>
    );
  }
  const { prefixes, next } = value;
  const replace = (row: Row) => setCompared((before) => new Map(before).set(row.prefix, row));
  // Whether all sequences fit on this one page.
  const isWhole = after === "" && next === null;
  return (
    <>
      {form}
      <Failure error={error} />
      {failures.map((line) => (
        <p key={line} class="failure" role="alert">
          {line}
        </p>
      ))}
      <p role="status">
        {isWhole ? `Checked ${pluralize(rows.length, "sequence")}` : pageText(prefixes)}
        {stageCounts(rows)}. {next !== null && "Later sequences are on the next page, and haven't been checked."}
      </p>
      <div class="buttons month-end">
        <CloseTogether rows={rows} period={period} onDone={refresh} />
        <ClosedReports rows={rows} readNow={readNow} name={[period, shared.tenant, !isWhole && prefixes[0]]} />
      </div>
      {rows.some(({ stage }) => stage === "soft" || stage === "hard") && (
        <p class="hint">
          Print and save without leaving this page, so that the reports and the files have the same fingerprints. The
          auditor verifies the files.
        </p>
      )}
      {rows.length > 0 && <MonthTable rows={rows} period={period} after={after} onCompared={replace} />}
      {rows.length === 0 && isWhole && <Empty>There are no sequences yet.</Empty>}
      {!isWhole && (
        <nav class="pager" aria-label="More sequences">
          {after !== "" && <a href={linkTo(["month-end"], { month: period })}>First page</a>}
          {next !== null && <a href={linkTo(["month-end"], { month: period, after: next })}>Next page</a>}
        </nav>
      )}
    </>
  );
}

function newestRows(loaded: readonly Row[], compared: ReadonlyMap<string, Row>): readonly Row[] {
  return loaded.map((row) => {
    const other = compared.get(row.prefix);
    return withVerdict(other !== undefined && other.readAt > row.readAt ? other : row);
  });
}

function pageText(prefixes: readonly string[]): string {
  const range = prefixes.length > 1 ? `, from ${prefixes[0]} to ${prefixes.at(-1)}` : "";
  return `Checked ${pluralize(prefixes.length, "sequence")} on this page${range}`;
}

function stageCounts(rows: readonly Row[]): string {
  const counted = (...stages: readonly Row["stage"][]) => rows.filter(({ stage }) => stages.includes(stage)).length;
  const parts = [
    [counted("work"), counted("work") === 1 ? "needs work" : "need work"],
    [counted("ready"), "ready to close"],
    [counted("soft", "hard"), "closed"],
  ] as const;
  const texts = parts.filter(([size]) => size > 0).map((part) => part.join(" "));
  return texts.length === 0 ? "" : `: ${texts.join(", ")}`;
}

interface TableProps extends Selection {
  readonly rows: readonly Row[];
  readonly onCompared: (row: Row) => void;
}

function MonthTable({ rows, period, after, onCompared }: TableProps) {
  const { connection, tenant } = useShared();
  const start = async (row: Row) => {
    const finish = await startComparison(connection, row, period);
    return (verdict: Verdict) => onCompared(finish(verdict));
  };
  // Put this page's tenant and position in the link, so that the report's Back button returns to the same view.
  // Otherwise it would switch to the tenant of the report's sequence.
  const report = (prefix: string) => linkTo(["sequences", prefix, period], { from: "month-end", tenant, after });
  const figure = (title: string, read: (figures: Review["figures"]) => number): Column<Row> => ({
    title,
    class: "number",
    cell: ({ review }) => (review === undefined ? "–" : count(read(review.figures))),
  });
  const columns: readonly Column<Row>[] = [
    {
      title: "Sequence",
      cell: ({ prefix, review }) => (
        <>
          <a href={report(prefix)}>{prefix}</a>
          <span class="aside">{review?.figures.description}</span>
        </>
      ),
    },
    figure("Issued", ({ total }) => total),
    { title: "Unconfirmed", class: "number", cell: (row) => <UnconfirmedCount {...row} /> },
    figure("Gaps", (figures) => figures.void + figures.released + figures.skipped),
    { title: "State", cell: (row) => <State {...row} /> },
    {
      title: "Actions",
      cell: (row) => (
        <div class="row-actions">
          <CompareList
            prefix={row.prefix}
            period={period}
            name={`Compare a list with ${row.prefix}`}
            onStart={() => start(row)}
          />
          <a href={report(row.prefix)}>
            {linkText(row)}
            <span class="unseen"> {row.prefix}</span>
          </a>
        </div>
      ),
    },
  ];
  return (
    <>
      <Table label="The month of each sequence" rows={rows} columns={columns} keyOf={({ prefix }) => prefix} />
      <p class="hint">
        Gaps are void, released and skipped numbers. They don't prevent a close: the report lists each with its reason.
        {rows.some(({ review }) => review?.figures.unconfirmed === null && !review.unconfirmed) &&
          " A dash under Unconfirmed means that none of the period's numbers was confirmed, so all count as in use."}
        {rows.some(({ review }) => review?.owned) &&
          " The shop's invoices and credit notes need no confirmation, although reports count them as unconfirmed."}
      </p>
    </>
  );
}

function UnconfirmedCount({ review }: Row) {
  const total = review?.figures.unconfirmed ?? null;
  const owned = review?.owned?.count ?? 0;
  // The list can have attempts that the report doesn't count.
  const shown = review?.unconfirmed?.count || (total === null ? null : total - owned);
  return (
    <>
      {shown === null ? "–" : count(shown)}
      {owned > 0 && <span class="aside">plus {count(owned)} from the shop</span>}
    </>
  );
}

/** A list's differences aren't settled in the report, so they don't count here. */
function linkText({ review }: Row): string {
  if (review === undefined || review.work.length > 0) return "Settle";
  return review.figures.mode === "open" ? "Review" : "Report";
}

function State({ stage, work, review, comparison }: Row) {
  const state = stage === "work" && review?.figures.mode === "soft" ? "Closed, but needs work" : STATES[stage];
  return (
    <>
      <span class={stage === "work" ? "bad-text" : ""}>{state}</span>
      <span class="aside">{capitalised(work.join(", "))}</span>
      {comparison !== undefined && (
        <span class="aside">
          {comparison === "outdated" ? "Changed since you compared a list" : comparison.verdict}
        </span>
      )}
    </>
  );
}
