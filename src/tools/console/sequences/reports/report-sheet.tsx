import type { Review } from "./report.js";

const TIME_COLUMNS = ["When", "Reserved until"];

/**
 * A period's report, laid out for printing and signing.
 * @param place the report's index if several are printed together, so that each gets its own page footer
 */
export function ReportSheet({
  review: { figures, document },
  place,
}: {
  readonly review: Review;
  readonly place?: number;
}) {
  // Name the time zone in the headings, because the report uses the sequence's zone, and other pages the browser's.
  const withZone = (title: string) => (TIME_COLUMNS.includes(title) ? `${title} (${figures.time_zone})` : title);
  const page = place === undefined ? "" : `report-${place}`;
  return (
    <article class="card report" style={{ page }}>
      <h1>{document.title}</h1>
      <p class="aside">{document.subtitle}</p>
      <style>{pageFooter(document.title, page)}</style>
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
  );
}

/** Puts the title and the page number on every printed page. The title is the user's text, so every character is escaped. */
function pageFooter(title: string, page: string): string {
  const escaped = [...title].map((character) => `\\${character.codePointAt(0)?.toString(16)} `).join("");
  const box = (name: string, content: string) => `@${name} { content: ${content}; font: 8pt system-ui, sans-serif }`;
  return `@page ${page} { ${box("bottom-left", `"${escaped}"`)} ${box("bottom-right", '"Page " counter(page) " of " counter(pages)')} }`;
}

function Section({ heading, columns, rows, numberColumns = [], notes }: Review["document"]["sections"][number]) {
  // In a table with many columns, the last one (the reason) would be only a few letters wide, so it gets its own line
  // below each row. `width` is the number of columns that remain.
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

/**
 * Prevents line breaks inside document numbers. A range such as "INV-1 to INV-9" may only break between its two
 * numbers. In other text, any word with a digit is kept whole.
 */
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

/** Cells up to this length, such as dates and names, don't wrap. Longer ones do, and share the remaining width. */
const SHORT_MAX = 16;
