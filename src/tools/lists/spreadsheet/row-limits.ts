import { ListError } from "./errors.js";
import { COLUMNS_MAX, ROWS_MAX, type Row, type Rows, SPLIT_ADVICE } from "./rows.js";

/** @param count how many rows have been read, including this one @throws ListError */
export function checkLimits({ cells, line }: Row, count: number): void {
  if (count > ROWS_MAX) throw new ListError(`the file has more than ${ROWS_MAX} rows: ${SPLIT_ADVICE}`);
  if (cells.length > COLUMNS_MAX) throw new ListError(`the file has more than ${COLUMNS_MAX} columns`, line);
}

/** Applies the limits to a reader, and leaves out its empty rows. */
export function toRows(read: () => Iterable<Row>): Rows {
  return {
    each: (visit, limit) => {
      let count = 0;
      for (const row of read()) {
        count += 1;
        checkLimits(row, count);
        if (row.cells.some((cell) => cell !== "")) visit(row.cells, row.line, row.flaws, row.decimals);
        if (count === limit) return;
      }
    },
  };
}
