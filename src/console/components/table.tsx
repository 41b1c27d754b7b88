import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";

export interface Column<Row> {
  readonly title: string;
  readonly cell: (row: Row) => ComponentChildren;
  /** What rows are sorted by when its title is pressed; absent: they are not. */
  readonly by?: (row: Row) => string | number;
  /** The style knows "number", "full-number", "short" for what stays on one line, and "wide" for what phones leave out. */
  readonly class?: string;
}

interface TableProps<Row> {
  /** What the rows are, for those who do not see the heading above. */
  readonly label: string;
  readonly rows: readonly Row[];
  readonly columns: readonly Column<Row>[];
  readonly keyOf: (row: Row) => string | number;
  /** More rows are left out: a browser draws hundreds of thousands for minutes. */
  readonly most?: number;
}

interface Order {
  readonly title: string;
  readonly isDescending: boolean;
}

/** Rows as they come, until the user presses a column's title. On a phone each row becomes a block with its titles. */
export function Table<Row>({ label, rows, columns, keyOf, most }: TableProps<Row>) {
  const [order, setOrder] = useState<Order>();
  const sort = (title: string): void =>
    setOrder((before) => ({ title, isDescending: before?.title === title && !before.isDescending }));
  return (
    <table class="list stacked" aria-label={label}>
      <thead>
        <tr>
          {columns.map(({ title, by, class: kind }) => (
            <th key={title} scope="col" class={kind} aria-sort={sortingOf(title, order)}>
              {by === undefined ? (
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
          .slice(0, most)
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

/** Phones leave out what is empty. */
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

function sortingOf(title: string, order: Order | undefined): "ascending" | "descending" | undefined {
  if (order?.title !== title) return undefined;
  return order.isDescending ? "descending" : "ascending";
}

const collator = new Intl.Collator("en", { numeric: true });

function sorted<Row>(rows: readonly Row[], columns: readonly Column<Row>[], order: Order | undefined): readonly Row[] {
  const by = columns.find(({ title }) => title === order?.title)?.by;
  if (by === undefined || order === undefined) return rows;
  const compare = (left: Row, right: Row): number => {
    const [first, second] = [by(left), by(right)];
    if (typeof first === "number" && typeof second === "number") return first - second;
    return collator.compare(String(first), String(second));
  };
  const ascending = [...rows].sort(compare);
  return order.isDescending ? ascending.reverse() : ascending;
}
