import { ListError } from "./errors.js";
import { isObject, rejectReplacedFields } from "./json-fields.js";
import { numberText, parseJsonExactly } from "./long-digits.js";
import { toRows } from "./row-limits.js";
import { COLUMNS_MAX, type Row, type Rows } from "./rows.js";
import { textLines } from "./text-lines.js";

interface Item {
  readonly value: unknown;
  readonly line: number;
}

export const FLATTEN_HINT = "convert the file to one flat object per document, for example with jq";
export const ROWS_ARE_ARRAYS = `the rows are arrays without field names: ${FLATTEN_HINT}`;
export const JOINED_PAGES = `the file seems to hold several pages: pass each as its own file, or ${FLATTEN_HINT}`;

/** Reads NDJSON, an array of objects, or a single object. @param bytes in UTF-8 */
export function jsonRows(bytes: Buffer): Rows {
  const [first, second] = textLines(bytes);
  const isNdjson = first !== undefined && second !== undefined && /^\s*\{.*\}$/s.test(first.text);
  if (isNdjson) return objectRows(() => lineItems(bytes));
  const json = bytes.toString("utf8");
  const value = parseJson(json, undefined);
  if (Array.isArray(value)) return arrayRows(value);
  rejectReplacedFields(json);
  const item = { value, line: first?.line ?? 1 };
  return { ...objectRows(() => [item]), jsonObject: fieldsOf(item) };
}

export function arrayRows(values: readonly unknown[]): Rows {
  // Line numbers mean little in an array, so count the objects instead.
  return objectRows(() => values.map((value, index) => ({ value, line: index + 1 })));
}

function* lineItems(bytes: Buffer): Iterable<Item> {
  for (const { text, line } of textLines(bytes)) yield { value: parseJson(text.trim(), line), line };
}

function objectRows(items: () => Iterable<Item>): Rows {
  const columnNames = namesIn(items());
  function* read(): Iterable<Row> {
    for (const item of items()) {
      const fields = fieldsOf(item);
      const values = columnNames.map((name) => unwrap(Object.hasOwn(fields, name) ? fields[name] : null) ?? "");
      const cells = values.map((value) => (typeof value === "object" ? JSON.stringify(value) : String(value).trim()));
      const flaws = values.map((value) => (typeof value === "object" ? "nested" : undefined));
      const decimals = columnNames.map((name, index) => cells[index]?.includes(".") === true && isNumber(fields[name]));
      yield { cells, line: item.line, flaws: flaws.includes("nested") ? flaws : undefined, decimals };
    }
  }
  return { ...toRows(read), columnNames };
}

function namesIn(items: Iterable<Item>): readonly string[] {
  const names = new Set<string>();
  for (const item of items) {
    for (const name of Object.keys(fieldsOf(item))) names.add(name);
    if (names.size > COLUMNS_MAX)
      throw new ListError(`the file has more than ${COLUMNS_MAX} distinct fields`, item.line);
  }
  return [...names];
}

function fieldsOf({ value, line }: Item): Readonly<Record<string, unknown>> {
  if (isObject(value)) return { ...value };
  const cause = Array.isArray(value) ? `, but ${ROWS_ARE_ARRAYS}` : "";
  throw new ListError(`expected an object such as {"full_number": "INV2025-0001"}${cause}`, line);
}

const WRAPPER = /^\$(?:oid|uuid|date|number(?:Int|Long|Double|Decimal))$/;

/**
 * Reads the wrappers that MongoDB's exports put around one value, such as {"$oid": "…"}. Any other object is returned
 * as it is, because unwrapping it could give a wrong value: DynamoDB's {"NULL": true} means null, not true.
 */
function unwrap(field: unknown): unknown {
  if (typeof field !== "object" || field === null) return field;
  const [[name, value] = [""], other] = Object.entries(field);
  if (other !== undefined || !WRAPPER.test(name)) return field;
  if (typeof value === "string") return name.startsWith("$number") ? numberText(value) : value;
  if (name !== "$date") return typeof value === "number" ? value : field;
  // A date that isn't text counts milliseconds since 1970.
  const milliseconds = typeof value === "number" ? value : Number.parseInt(value?.$numberLong, 10);
  return new Date(milliseconds).toJSON() ?? field;
}

function isNumber(field: unknown): boolean {
  return typeof field === "number" || (isObject(field) && ("$numberDouble" in field || "$numberDecimal" in field));
}

function parseJson(json: string, line: number | undefined): unknown {
  try {
    return parseJsonExactly(json);
  } catch {
    const problem = line === undefined ? "the file is not valid JSON" : "expected one JSON object per line";
    const isJoined = /[}\]]\r?\n?[{[]/.test(json);
    throw new ListError(isJoined ? `${problem}. Unless a comma is missing, ${JOINED_PAGES}` : problem, line);
  }
}
