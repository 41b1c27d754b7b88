import { propertiesOf } from "../lib/properties.js";
import { isOneEditAway } from "../lib/similar-names.js";
import { FolioError } from "./error.js";
import { shapes } from "./generated/shapes.js";

// Runtime checks of callers' arguments. Plain JavaScript has no type checks, and protobuf turns any value into a
// string: a forgotten `await` would give every invoice the document "[object Promise]", and therefore the same
// number.

/**
 * Maps each field of an argument to its kind: a key of TYPES, followed by `!` if the field is required. The kind
 * `ignored` is for fields that are accepted but not sent, so that a caller can pass an earlier result back in.
 */
export type Shape = Readonly<Record<string, string>>;

/** Marks the options of a `confirmBatch` from `FolioTransactions`, which a transport may join with others. */
export const MAY_SHARE = Symbol("mayShare");

const TYPES: Readonly<Record<string, readonly [expected: string, accepts: (value: unknown) => boolean]>> = {
  // Integer primary keys are common document ids, and their text is unambiguous.
  text: ["a string", (value) => typeof value === "string" || typeof value === "bigint" || Number.isSafeInteger(value)],
  flag: ["true or false", (value) => typeof value === "boolean"],
  number: ["a number", (value) => typeof value === "number" && !Number.isNaN(value)],
  list: ["an array", Array.isArray],
  signal: ["an AbortSignal", (value) => typeof propertiesOf(value)["throwIfAborted"] === "function"],
};

/**
 * @returns the value, an integer as text where text is expected, or undefined for an absent value
 * @throws FolioError VALIDATION_ERROR
 */
export function checkValue<Value>(value: Value, kind: string, name: string): Value {
  if (kind === "text" && typeof value === "string") return value;
  // Omitting a number selects a default, such as "the whole reservation". A null number may come from a failed
  // lookup, so it is rejected instead of treated as omitted.
  const isAbsent = value === undefined || (value === null && kind !== "number");
  if (kind === "ignored" || (isAbsent && !kind.endsWith("!"))) return undefined as Value;
  const type = kind.replace("!", "");
  const [expected, accepts] = TYPES[type] ?? [];
  if (accepts?.(value) !== true) throw wrongType(name, String(expected), value);
  return type === "text" ? (String(value) as Value) : value;
}

/**
 * @param name of the argument
 * @param path what precedes the names of its fields in errors
 * @returns a copy with checked values
 * @throws FolioError VALIDATION_ERROR for a misspelt field or a wrong type
 */
export function checkObject<Fields>(fields: Fields, shape: Shape, name = "options", path = ""): Fields {
  if (tagOf(fields) !== "Object" || typeof propertiesOf(fields)["then"] === "function")
    throw wrongType(name, "an object", fields);
  const values = fields as Readonly<Record<string, unknown>>;
  for (const field of Object.keys(values)) {
    if (!Object.hasOwn(shape, field) && values[field] !== undefined) checkUnknown(field, values, shape, path);
  }
  const checked: Record<string | symbol, unknown> = {};
  for (const field in shape) {
    const value = checkValue(values[field], shape[field] as string, path + field);
    if (value !== undefined) checked[field] = value;
  }
  if (MAY_SHARE in values) checked[MAY_SHARE] = true;
  return checked as Fields;
}

export function checkText(text: string, name = "prefix"): string {
  return checkValue(text, "text!", name);
}

export function checkList<Item>(items: readonly Item[], shape: Shape, name: string): readonly Item[] {
  if (!Array.isArray(items)) throw wrongType(name, "an array", items);
  return Array.from(items, (item, index) => checkObject(item, shape, `${name}/${index}`, `${name}/${index}/`));
}

/**
 * Warns about unknown client options, and rejects an encryption option that would have no effect.
 * @param names the options besides those that every client has
 * @param advice how to turn TLS on
 */
export function checkClientOptions(options: object, names: readonly string[], usesTls: boolean, advice: string): void {
  const known = [...names, "apiKey", "deadlineMs", "retry"];
  for (const [name, value] of Object.entries(options)) {
    if (known.includes(name) || value === undefined) continue;
    if (/^(ssl|tls)$/i.test(name) && value && !usesTls) {
      const message = `${name} is not a known option, so calls would not be encrypted: ${advice}`;
      throw rejection(name, message);
    }
    const meant = findMeant(name, known);
    warnOnce(`${name} is not a known option, and is ignored.${meant === undefined ? "" : ` Did you mean ${meant}?`}`);
  }
}

/**
 * Checks a document id or key that was built from a template string. Rejects `invoice-${promise}` (a missing
 * `await`), and warns about `invoice-${unsaved.id}` (an undefined id).
 */
export function checkIdentifier(text: string | undefined, name: string): void {
  const missing = placeholderIn(text ?? "");
  if (missing !== undefined) {
    warnOnce(`${name} ends in "${missing}". If a row has no id yet, all such rows get the same number.`);
  }
  const [placeholder] = /\[object (Promise|Object)\]/.exec(text ?? "") ?? [];
  if (placeholder === undefined) return;
  throw invalid(name, `contains "${placeholder}", so it would be the same for every document. Is an await missing?`);
}

/**
 * Returns the suffix of an id that suggests a missing value, such as "undefined" in "invoice-undefined". The all-zero
 * UUID is C#'s `Guid.Empty`. A match only deserves a warning, because order-17-null can be a real id.
 */
export function placeholderIn(id: string): string | undefined {
  return /(undefined|null|None|0{8}(-0000){4}0{8})$/.exec(id)?.[0];
}

export function invalid(name: string, problem: string): FolioError {
  const field = snakeCase(name);
  return rejection(field, `${field} ${problem}`);
}

export function rejection(field: string, message: string): FolioError {
  return new FolioError("VALIDATION_ERROR", message, { field });
}

export function snakeCase(name: string): string {
  return name.replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`);
}

function wrongType(name: string, expected: string, value: unknown): FolioError {
  const tag = tagOf(value);
  const found = value === undefined || value === null || tag === "Number" ? String(value) : `a value of type ${tag}`;
  return invalid(name, `must be ${expected}, not ${found}${tag === "Promise" ? ". Is an await missing?" : ""}`);
}

/**
 * Callers pass their own rows, and share one options object between calls, so an unknown field is an error only if it looks like a
 * misspelling of a missing one.
 */
function checkUnknown(field: string, values: Readonly<Record<string, unknown>>, shape: Shape, path: string): void {
  const isOptionOfAnotherCall = Object.values(shapes).some((other) => Object.hasOwn(other, field));
  if (isOptionOfAnotherCall) return;
  const missing = Object.keys(shape).filter((name) => shape[name] !== "ignored" && values[name] === undefined);
  const meant = findMeant(field, missing);
  if (meant !== undefined)
    throw rejection(path + field, `${path}${field} is not a known option. Did you mean ${meant}?`);
  // Callers often pass their own database rows to name a number or to import an old one, so extra fields in those
  // arguments get no warning.
  const isRow = shape === shapes.NumberName || shape === shapes.OldNumber || shape === shapes.IssuedNumber;
  if (!isRow) warnOnce(`${field} is not a known option, and is ignored.`);
}

function findMeant(field: string, names: readonly string[]): string | undefined {
  const plain = field.replace(/[_-]/g, "").toLowerCase();
  return names.find((name) => isOneEditAway(plain, name.toLowerCase()));
}

const WARNINGS_MAX = 100;
const warned = new Set<string>();

function warnOnce(message: string): void {
  if (warned.has(message) || warned.size >= WARNINGS_MAX) return;
  warned.add(message);
  // biome-ignore lint/suspicious/noConsole: the only log that every JavaScript runtime has
  console.warn(`folio-numbers: ${message}`);
}

function tagOf(value: unknown): string {
  return Object.prototype.toString.call(value).slice("[object ".length, -1);
}
