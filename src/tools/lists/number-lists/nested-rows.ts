// Explains JSON whose numbers lie too deep for any column to hold them.

import { ListError } from "../spreadsheet/errors.js";
import { FLATTEN_HINT, JOINED_PAGES, ROWS_ARE_ARRAYS } from "../spreadsheet/json.js";
import { flatten, textsOf } from "../spreadsheet/json-fields.js";
import type { Sheet } from "../spreadsheet/rows.js";

const SAMPLE_ROWS = 20;

type NumberTest = (field: { readonly name: string; readonly text: string }) => boolean;

/** The first nested field with a number that its row doesn't have in a column. */
function findNested({ each, columnNames = [] }: Sheet, isNumber: NumberTest) {
  let found: ReturnType<typeof flatten>[number] | undefined;
  each((cells, _line, flaws) => {
    found ??= cells
      .flatMap((text, index) =>
        flaws?.[index] === "nested" ? flatten(JSON.parse(text), [columnNames[index] ?? ""]) : [],
      )
      .find((field) => [...textsOf(field)].some((one) => isNumber(one) && !cells.includes(one.text)));
  }, SAMPLE_ROWS);
  return found;
}

/** Names the cause if a sheet without a number column has nested numbers. @throws ListError */
export function rejectNestedRows(sheet: Sheet, isNumber: NumberTest): void {
  const found = sheet.columnNames && findNested(sheet, isNumber);
  if (found === undefined) return;
  const { path, value } = found;
  const problem = `the numbers are nested in ${path.join(".").slice(0, 80)}`;
  if (!Array.isArray(value)) throw new ListError(`${problem}: ${FLATTEN_HINT}`);
  if (value.some(Array.isArray)) throw new ListError(`${problem}, and ${ROWS_ARE_ARRAYS}`);
  if (sheet.jsonObject === undefined) throw new ListError(`${problem}, so ${JOINED_PAGES}`);
  throw new ListError(`${problem}, in an object inside each row: ${FLATTEN_HINT}`);
}

/** Keeps a page's own field, such as `page` or `next`, from being read instead of its list. @throws ListError */
export function rejectJoinedPages(sheet: Sheet, isNumber: NumberTest): void {
  if (sheet.columnNames === undefined || sheet.jsonObject !== undefined) return;
  if (!Array.isArray(findNested(sheet, isNumber)?.value)) return;
  throw new ListError(`${JOINED_PAGES}. If each row is one document, choose its number with --number-column`);
}
