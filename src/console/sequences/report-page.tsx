import { useState } from "preact/hooks";
import { DialogButton } from "../components/dialog-button.js";
import { Failure } from "../components/feedback.js";
import { ChoiceField, Field } from "../components/field.js";
import { saveAs } from "../page.js";
import { linkTo } from "../router.js";
import { useAttempt, useLoaded, useShared } from "../state.js";
import { loadAuditorFile, loadReport, type Report } from "./report.js";
import { UnconfirmedWarning } from "./unconfirmed.js";

const MODES = [
  ["soft", "Close: only administrators can draw; operators can reopen it"],
  ["hard", "Close permanently: its numbers can never change"],
] as const;

const TIME_COLUMNS = ["When", "Reserved until"];

/** The report of a month or another period: to review, close and print. */
export function ReportPage({ prefix, period }: { readonly prefix: string; readonly period: string }) {
  const { connection } = useShared();
  const attempt = useAttempt();
  const load = (signal: AbortSignal) => loadReport(connection, prefix, period, signal);
  // Unlike a reload, this hides the old report, so it can't be printed as the final one.
  const [closes, setCloses] = useState(0);
  const { value: report, error, reload } = useLoaded(load, `${prefix} ${period} ${closes}`);
  const back = (
    <a class="button" href={linkTo(["sequences", prefix])}>
      Back to {prefix}
    </a>
  );
  if (report === undefined || error !== undefined) {
    return (
      <>
        {back}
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
        {figures.mode !== "hard" && <Close report={report} onClosed={() => setCloses(closes + 1)} />}
        <button type="button" class={figures.mode === "open" ? "" : "primary"} onClick={() => print()}>
          Print
        </button>
        <button type="button" onClick={() => void save()}>
          Save for the auditor
        </button>
      </div>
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

function Close({
  report: { figures, periodName, warnings, unconfirmed },
  onClosed,
}: {
  readonly report: Report;
  readonly onClosed: () => void;
}) {
  const { connection, may, showToast } = useShared();
  const { prefix, period } = figures;
  const isOpen = figures.mode === "open";
  const [mode, setMode] = useState(isOpen ? "soft" : "hard");
  const close = async ({ reason = "", generated_by: person }: Readonly<Record<string, string>>): Promise<void> => {
    await connection.call("closePeriod", { prefix, period, mode, reason, generated_by: person || undefined });
    showToast(`${periodName} is closed. Print the report, and save it for the auditor.`);
    onClosed();
  };
  return (
    <DialogButton
      label={isOpen ? `Close ${periodName}` : "Close permanently"}
      class={isOpen ? "primary" : ""}
      title={`Close ${periodName} of ${prefix}`}
      action="Close period"
      if={may("operator", "allSites")}
      isDangerous={mode === "hard"}
      save={close}
    >
      <ChoiceField
        label="Mode"
        name="mode"
        choices={isOpen ? MODES : MODES.slice(1)}
        chosen={mode}
        onChoice={setMode}
      />
      {warnings(mode === "hard").map((warning) => (
        <p key={warning} class="failure">
          {warning}
        </p>
      ))}
      <UnconfirmedWarning lines={unconfirmed} />
      <Field label="Reason" name="reason" required maxLength={200} defaultValue="period-end closing" />
      <Field label="Your name" name="generated_by" maxLength={200} placeholder="optional" />
    </DialogButton>
  );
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
