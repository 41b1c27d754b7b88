import type { Review } from "./report.js";

const TIME_COLUMNS = ["When", "Reserved until"];

/** A report as it is printed and signed. @param place tells apart several that are printed together */
export function ReportSheet({
  review: { figures, document },
  place,
}: {
  readonly review: Review;
  readonly place?: number;
}) {
  // Other pages use the browser's time zone.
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
