import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";

export interface Column<Row> {
  readonly title: string;
  readonly cell: (row: Row) => ComponentChildren;
  /** The sort key. Without it, the column can't be sorted. */
  readonly sortKey?: (row: Row) => string | number;
  /** A CSS class: "number", "full-number", "short" (never wraps) or "wide" (hidden on phones). */
  readonly class?: string;
}

interface TableProps<Row> {
  /** The table's name for screen readers. */
  readonly label: string;
  readonly rows: readonly Row[];
  readonly columns: readonly Column<Row>[];
  readonly keyOf: (row: Row) => string | number;
  /** The maximum number of rows to render. Hundreds of thousands would take a browser minutes. */
  readonly maxRows?: number;
}

interface Order {
  readonly title: string;
  readonly isDescending: boolean;
}

/** A table that sorts when the user clicks a heading. On a phone each row becomes a block with its headings. */
export function Table<Row>({ label, rows, columns, keyOf, maxRows }: TableProps<Row>) {
  const [order, setOrder] = useState<Order>();
  const sort = (title: string): void =>
    setOrder((before) => ({ title, isDescending: before?.title === title && !before.isDescending }));
  return (
    <table class="list stacked" aria-label={label}>
      <thead>
        <tr>
          {columns.map(({ title, sortKey, class: kind }) => (
            <th key={title} scope="col" class={kind} aria-sort={ariaSort(title, order)}>
              {sortKey === undefined ? (
                title
              ) : (
                <button type="button" class="sort" onClick={() => sort(title)}>
                  {title}
                </button>
              )}
            </th>
          ))}
        </tr>
      </thead>
      <tbody>
        {sorted(rows, columns, order)
          .slice(0, maxRows)
          .map((row) => (
            <tr key={keyOf(row)}>
              {columns.map((column) => (
                <Cell key={column.title} column={column} row={row} />
              ))}
            </tr>
          ))}
      </tbody>
    </table>
  );
}

/** A table cell. Empty ones are hidden on phones. */
function Cell<Row>({
  column: { title, cell, class: kind = "" },
  row,
}: {
  readonly column: Column<Row>;
  readonly row: Row;
}) {
  const content = cell(row);
  const isEmpty = content === false || content === null || content === "";
  return (
    <td class={`${kind} ${isEmpty ? "none" : ""}`} data-title={title}>
      <div>{content}</div>
    </td>
  );
}

function ariaSort(title: string, order: Order | undefined): "ascending" | "descending" | undefined {
  if (order?.title !== title) return undefined;
  return order.isDescending ? "descending" : "ascending";
}

const collator = new Intl.Collator("en", { numeric: true });

function sorted<Row>(rows: readonly Row[], columns: readonly Column<Row>[], order: Order | undefined): readonly Row[] {
  const sortKey = columns.find(({ title }) => title === order?.title)?.sortKey;
  if (sortKey === undefined || order === undefined) return rows;
  const compare = (left: Row, right: Row): number => {
    const [first, second] = [sortKey(left), sortKey(right)];
    if (typeof first === "number" && typeof second === "number") return first - second;
    return collator.compare(String(first), String(second));
  };
  const ascending = [...rows].sort(compare);
  return order.isDescending ? ascending.reverse() : ascending;
}
