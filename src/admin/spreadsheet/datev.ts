import type { Sheet } from "./rows.js";

const MARKS = ["EXTF", "DTVF"];
/** The field of the first line that has the start of the fiscal year, as YYYYMMDD. */
const FISCAL_YEAR_START_PLACE = 12;

/**
 * DATEV's first line describes the batch, and its dates are DDMM within the fiscal year that this line names.
 * Any other sheet is returned as it is.
 */
export function withoutDatevHeader(sheet: Sheet): Sheet {
  const top: (readonly string[])[] = [];
  sheet.each((cells) => top.push(cells), 2);
  const [batch = [], names = []] = top;
  if (!MARKS.includes(batch[0] ?? "")) return sheet;
  const datePlace = names.indexOf("Belegdatum");
  return {
    ...sheet,
    each: (visit, most) => {
      let yearStart = "";
      sheet.each((cells, line) => {
        if (MARKS.includes(cells[0] ?? "")) yearStart = cells[FISCAL_YEAR_START_PLACE] ?? "";
        else
          visit(
            cells.map((text, place) => (place === datePlace ? withYear(text, yearStart) : text)),
            line,
          );
      }, most);
    },
  };
}

function withYear(text: string, yearStart: string): string {
  if (!/^\d{3,4}$/.test(text) || !/^\d{8}$/.test(yearStart)) return text;
  const [day, month] = [text.slice(0, -2).padStart(2, "0"), text.slice(-2)];
  const year = Number(yearStart.slice(0, 4)) + (month + day < yearStart.slice(4) ? 1 : 0);
  return `${year}-${month}-${day}`;
}
