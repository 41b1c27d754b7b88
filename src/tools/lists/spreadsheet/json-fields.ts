// Takes apart a file that is a single JSON object, which may wrap a list.

import { ListError } from "./errors.js";

export interface JsonField {
  /** The field's name, after those of the objects around it. */
  readonly path: readonly string[];
  readonly value: unknown;
}

/** A deeper object counts as one value. */
const DEPTH_MAX = 8;

export function isObject(value: unknown): value is object {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

/** The arrays and single values in an object, and in its nested objects. */
export function flatten(value: unknown, path: readonly string[] = []): readonly JsonField[] {
  const entries = isObject(value) && path.length < DEPTH_MAX ? Object.entries(value) : [];
  return entries.length === 0 ? [{ path, value }] : entries.flatMap(([name, inner]) => flatten(inner, [...path, name]));
}

interface JsonText {
  readonly name: string;
  readonly text: string;
  /** Whether it is a string value, unlike a JSON number or a field's name. */
  readonly isString: boolean;
}

/** Yields every text and number at any depth, with its field's name. Names count too, since a map may be keyed by number. */
export function* textsOf({ path, value }: JsonField): Iterable<JsonText> {
  for (const text of path) yield { name: "", text, isString: false };
  const pending: (readonly [name: string, value: unknown, isName?: boolean])[] = [[path.at(-1) ?? "", value]];
  for (let next = pending.pop(); next !== undefined; next = pending.pop()) {
    const [name, inner, isName] = next;
    if (Array.isArray(inner)) for (const item of inner.toReversed()) pending.push([name, item]);
    else if (isObject(inner))
      for (const entry of Object.entries(inner).reverse()) pending.push(entry, ["", entry[0], true]);
    else if (typeof inner === "string" || typeof inner === "number") {
      yield { name, text: String(inner).trim(), isString: typeof inner === "string" && !isName };
    }
  }
}

/** A brace, or a string. If the string names a field, the second group is the first character of its value. */
const TOKEN = /[{}]|("[^"\\]*(?:\\.[^"\\]*)*")(?=\s*:\s*(\S)|)/g;

/** JSON.parse keeps only the last field of each name, which could drop a whole list. @param json must be valid */
export function rejectReplacedFields(json: string): void {
  /** For each open object, the names of its arrays and objects. */
  const open: Set<string>[] = [];
  for (const [token, name = "", start] of json.matchAll(TOKEN)) {
    if (token === "{") open.push(new Set());
    else if (token === "}") open.pop();
    else if (start !== undefined && open.at(-1)?.has(name))
      throw new ListError(`the JSON field ${name.slice(0, 80)} appears twice: merge the two, or rename one`);
    else if (start === "[" || start === "{") open.at(-1)?.add(name);
  }
}
