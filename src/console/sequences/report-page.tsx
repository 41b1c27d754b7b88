import { useState } from "preact/hooks";
import { CallFailure } from "../api/connection.js";
import { Failure } from "../components/feedback.js";
import { saveAs } from "../page.js";
import { linkTo } from "../router.js";
import { useAttempt, useLoaded, useShared } from "../state.js";
import { ClosePeriod } from "./close-period.js";
import { loadAuditorFile, loadReport, type Report } from "./report.js";
import { PeriodUnconfirmed } from "./unconfirmed.js";

const TIME_COLUMNS = ["When", "Reserved until"];

interface ReportProps {
  readonly prefix: string;
  readonly period: string;
  readonly query: URLSearchParams;
}

/** Links to the view that led to the report. */
function Back({ prefix, period, query }: ReportProps) {
  const view = { month: period, tenant: query.get("tenant") ?? "", after: query.get("after") ?? "" };
  const isFromList = query.get("from") === "month-end";
  return (
    <a class="button" href={isFromList ? linkTo(["month-end"], view) : linkTo(["sequences", prefix])}>
      Back to {isFromList ? "Month-end" : prefix}
    </a>
  );
}

/** The report of a month or another period: to review, settle, close and print. */
export function ReportPage({ prefix, period, query }: ReportProps) {
  const { connection } = useShared();
  const attempt = useAttempt();
  const load = (signal: AbortSignal) => loadReport(connection, prefix, period, signal);
  // Unlike a reload, this hides the old report, so it can't be printed as the final one.
  const [closes, setCloses] = useState(0);
  const { value: report, error, reload } = useLoaded(load, `${prefix} ${period} ${closes}`);
  const back = <Back prefix={prefix} period={period} query={query} />;
  const closing = { prefix, period, onSettled: reload, onClosed: () => setCloses(closes + 1) };
  if (report === undefined || error !== undefined) {
    // If the request itself was at fault, a close would fail too.
    const mayStillClose = error instanceof CallFailure && (error.status === 0 || error.status >= 500);
    return (
      <>
        <div class="buttons">
          {back}
          {mayStillClose && <ClosePeriod {...closing} report={undefined} />}
        </div>
        {error === undefined ? <p role="status">Preparing the report …</p> : <Failure error={error} onRetry={reload} />}
      </>
    );
  }
  const { figures, document } = report;
  // Other pages use the browser's time zone.
  const withZone = (title: string) => (TIME_COLUMNS.includes(title) ? `${title} (${figures.time_zone})` : title);
  const save = () => attempt(async () => saveAs(await loadAuditorFile(connection, report), report.fileName));
  return (
    <>
      <div class="buttons no-print">
        {back}
        <ClosePeriod {...closing} report={report} />
        <button type="button" class={figures.mode === "open" ? "" : "primary"} onClick={() => print()}>
          Print
        </button>
        <button type="button" onClick={() => void save()}>
          Save for the auditor
        </button>
      </div>
      <PeriodUnconfirmed report={report} onSettled={reload} />
      {report.work.length > 0 && figures.reserved > 0 && (
        <p class="locked no-print">
          <span>
            Reserved numbers expire by themselves. To use or release them now, see the gaps of{" "}
            <a href={linkTo(["sequences", prefix])}>{prefix}</a>.
          </span>
        </p>
      )}
      <article class="card report">
        <h1>{document.title}</h1>
        <p class="aside">{document.subtitle}</p>
        <style>{pageFooter(document.title)}</style>
        {document.sections.slice(0, -1).map((section) => (
          <Section
            key={section.heading}
            {...section}
            {...(section.columns && { columns: section.columns.map(withZone) })}
          />
        ))}
        <div class="last-page">
          {document.sections.slice(-1).map((section) => (
            <Section key={section.heading} {...section} />
          ))}
          <div class="signing">
            <p>
              {document.title}. {document.subtitle}
            </p>
            <p class="signature">Date, signature</p>
          </div>
        </div>
      </article>
    </>
  );
}

/** Puts the title and the page number on every printed page. The title is the user's text, so every character is escaped. */
function pageFooter(title: string): string {
  const escaped = [...title].map((character) => `\\${character.codePointAt(0)?.toString(16)} `).join("");
  const box = (name: string, content: string) => `@${name} { content: ${content}; font: 8pt system-ui, sans-serif }`;
  return `@page { ${box("bottom-left", `"${escaped}"`)} ${box("bottom-right", '"Page " counter(page) " of " counter(pages)')} }`;
}

function Section({ heading, columns, rows, numberColumns = [], notes }: Report["document"]["sections"][number]) {
  // Beside many columns a reason would be a few letters wide, so it goes below its row.
  const width = (columns?.length ?? 0) > COLUMNS_MAX ? (columns?.length ?? 0) - 1 : undefined;
  return (
    <section>
      <h2>{heading}</h2>
      {rows.length > 0 && (
        <table aria-label={heading}>
          {columns !== undefined && (
            <thead>
              <tr>
                {columns.slice(0, width).map((title) => (
                  <th key={title}>{title}</th>
                ))}
              </tr>
            </thead>
          )}
          {rows.map((row, line) => (
            <tbody key={line}>
              <tr>
                {row.slice(0, width).map((cell, column) => {
                  const Cell = column === 0 ? "th" : "td";
                  return (
                    <Cell
                      key={column}
                      data-title={columns?.[column] || undefined}
                      {...(column === 0 && { scope: "row" })}
                      class={cell.length > SHORT_MAX ? "long" : ""}
                    >
                      <Unbroken text={cell} isNumber={numberColumns.includes(column)} />
                    </Cell>
                  );
                })}
              </tr>
              {width !== undefined && row[width] !== "" && (
                <tr>
                  <td colSpan={width} class="long reason">
                    {columns?.[width]}: <Unbroken text={row[width] ?? ""} isNumber={false} />
                  </td>
                </tr>
              )}
            </tbody>
          ))}
        </table>
      )}
      {notes.map((note) => (
        <p key={note}>
          <Unbroken text={note} isNumber={false} />
        </p>
      ))}
    </section>
  );
}

/** Keeps each number on one line: a range only breaks between its ends, and other text only outside words with digits. */
function Unbroken({ text, isNumber }: { readonly text: string; readonly isNumber: boolean }) {
  const parts = text.split(isNumber ? /((?<= to) | (?=\(\d+\)$))/ : /(\s+)/);
  const isWhole = (part: string) => /\d/.test(part) && (isNumber || part.length <= WORD_MAX);
  return (
    <>
      {parts.map((part, index) =>
        isWhole(part) ? (
          <span key={index} class="whole">
            {part}
          </span>
        ) : (
          part
        ),
      )}
    </>
  );
}

/** A longer word, such as a URL, may break, or it would push the table off the page. */
const WORD_MAX = 30;

const COLUMNS_MAX = 5;

/** Dates and names stay on one line, so that reasons get the rest of the width. */
const SHORT_MAX = 16;
