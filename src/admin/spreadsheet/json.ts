import { ListError } from "./errors.js";
import { COLUMNS_MAX, ROWS_MAX, type Rows } from "./rows.js";

const NEWLINE = 0x0a;
/** The line ending of classic Mac OS. */
const RETURN = 0x0d;

interface Item {
  readonly value: unknown;
  readonly line: number;
}

/** Reads NDJSON or an array of objects. @param text in UTF-8 */
export function jsonRows(text: Buffer): Rows {
  const items = () =>
    text.subarray(0, 100).toString("latin1").trimStart().startsWith("[") ? listed(text) : lines(text);
  const columnNames = namesIn(items());
  return {
    columnNames,
    each: (visit, most = ROWS_MAX) => {
      let rows = 0;
      for (const item of items()) {
        if (rows === most) {
          if (most < ROWS_MAX) return;
          throw new ListError(`it has more than ${ROWS_MAX} rows: split it`);
        }
        const fields = fieldsOf(item);
        const cells = columnNames.map((name) => cellText(fields[name]));
        if (cells.some((cell) => cell !== "")) visit(cells, item.line);
        rows += 1;
      }
    },
  };
}

function namesIn(items: Iterable<Item>): readonly string[] {
  const names = new Set<string>();
  for (const item of items) {
    for (const name of Object.keys(fieldsOf(item))) names.add(name);
    if (names.size > COLUMNS_MAX) throw new ListError(`it has more than ${COLUMNS_MAX} names`, item.line);
  }
  return [...names];
}

function fieldsOf({ value, line }: Item): Readonly<Record<string, unknown>> {
  if (typeof value === "object" && value !== null && !Array.isArray(value)) return { ...value };
  throw new ListError('expected an object such as {"full_number": "INV2025-0001"}', line);
}

function cellText(field: unknown): string {
  // Folio's own exports have arrays, which their CSV also holds as JSON.
  if (Array.isArray(field)) return JSON.stringify(field);
  return field === undefined || field === null || typeof field === "object" ? "" : String(field).trim();
}

function* lines(text: Buffer): Iterable<Item> {
  const end = text.includes(NEWLINE) ? NEWLINE : RETURN;
  let begin = 0;
  for (let line = 1; begin < text.length; line++) {
    const newline = text.indexOf(end, begin);
    const stop = newline === -1 ? text.length : newline;
    const json = text.toString("utf8", begin, stop).trim();
    begin = stop + 1;
    if (json !== "") yield { value: parsed(json, line), line };
  }
}

function* listed(text: Buffer): Iterable<Item> {
  const list = parsed(text.toString("utf8"), undefined);
  // Line numbers mean little in an array, so count the objects instead.
  if (Array.isArray(list)) for (const [place, value] of list.entries()) yield { value, line: place + 1 };
}

function parsed(json: string, line: number | undefined): unknown {
  try {
    return JSON.parse(json);
  } catch {
    throw new ListError(line === undefined ? "it is not valid JSON" : "expected one JSON object a line", line);
  }
}
