import { type Static, type TObject, type TProperties, type TSchema, Type } from "typebox";
import { Compile } from "typebox/schema";
import { propertiesOf } from "../../../lib/properties.js";
import { isOneEditAway } from "../../../lib/similar-names.js";
import { isPattern } from "../../../sequence/public/names.js";
import { PREFIX_EXPECTED } from "./fields.js";
import { type FieldError, invalidFields } from "./problem.js";
import { noExtraProperties } from "./requests.js";

/** Keeps an error response small, however many fields are wrong. */
const ERRORS_MAX = 10;

interface SchemaNode {
  readonly description?: string;
  readonly type?: string;
  readonly enum?: readonly unknown[];
  readonly pattern?: string;
  readonly properties?: Readonly<Record<string, SchemaNode>>;
  /** The schema of an array's elements. */
  readonly items?: SchemaNode;
}

interface SchemaIssue {
  readonly keyword: string;
  readonly instancePath: string;
  readonly params: object;
}

/** Returns the errors of a value, or an empty list. */
export type FieldCheck = (value: unknown) => readonly FieldError[];

/**
 * Builds a check that compiles the schema on first use, since a node has hundreds of them. It never changes a value: no
 * coercion, defaults or removal of unknown fields. Those features would need "typebox/compile", which adds 100 ms to
 * the start-up.
 */
export function fieldCheck(schema: TSchema): FieldCheck {
  let compiled: ReturnType<typeof Compile> | undefined;
  return (value) => {
    compiled ??= Compile(schema);
    return compiled.Check(value) ? [] : describeIssues(compiled.Errors(value)[1], schema, value);
  };
}

/** Builds a function that returns a request with valid fields, and throws VALIDATION_ERROR for any other. */
export function fieldsValidator<Request extends TProperties>(
  request: Request,
): (fields: object) => Static<TObject<Request>> {
  const check = fieldCheck(Type.Object(request, noExtraProperties));
  return (fields) => {
    const errors = check(fields);
    if (errors.length > 0) throw invalidFields(errors);
    return fields as Static<TObject<Request>>;
  };
}

function describeIssues(issues: readonly SchemaIssue[], schema: TSchema, value: unknown): readonly FieldError[] {
  const errors = new Map<string, FieldError>();
  for (const issue of issues) {
    for (const error of describeIssue(issue, schema, value)) {
      if (errors.size < ERRORS_MAX && !errors.has(error.field)) errors.set(error.field, error);
    }
  }
  // typebox stops collecting at its own limit. A value that failed must still get an error.
  if (errors.size === 0) return [wrongField([], schema, value)];
  return [...errors.values()];
}

function describeIssue(issue: SchemaIssue, schema: TSchema, value: unknown): FieldError[] {
  const path = segments(issue.instancePath);
  switch (issue.keyword) {
    // typebox reports an unknown field as a violation of the boolean schema `false` (additionalProperties).
    case "boolean":
      return [unknownField(path, schema)];
    case "additionalProperties":
      return namesAt(issue.params, "additionalProperties").map((name) => unknownField([...path, name], schema));
    case "required":
      return namesAt(issue.params, "requiredProperties").map((name) => missingField([...path, name], schema, value));
    default:
      return [wrongField(path, schema, value)];
  }
}

/** Headers that callers send as fields by mistake, by normalized name. */
const HEADERS: ReadonlyMap<string, string> = new Map([
  ["idempotencykey", "Idempotency-Key (on draws and reservations only)"],
  ["xapikey", "X-API-Key"],
  ["apikey", "X-API-Key"],
  ["xrequestid", "X-Request-ID"],
  ["requestid", "X-Request-ID"],
  ["ifmatch", "If-Match"],
  ["ifnonematch", "If-None-Match"],
]);

function unknownField(path: readonly string[], schema: TSchema): FieldError {
  const known = Object.keys(nodeAt(schema, path.slice(0, -1))?.properties ?? {});
  return unknownAmong(path.join("."), known, nearName(path.at(-1) ?? "", known));
}

/** @param likely the field that the caller probably meant, or a sentence that says what to do */
export function unknownAmong(path: string, known: readonly string[], likely: string | undefined): FieldError {
  const expected = known.length === 0 ? "no fields" : `one of ${known.join(", ")}`;
  const field = displayName(path);
  const header = HEADERS.get(plainName(path));
  const suggestion = likely ?? (header && `send the header ${header}`);
  const kind = "unknownField";
  if (suggestion?.includes(" ")) {
    return { kind, field, expected: "absent", message: `${field} is not a field of this request: ${suggestion}` };
  }
  const advice = suggestion === undefined ? `; expected ${expected}` : `: did you mean ${suggestion}?`;
  return { kind, field, expected: suggestion ?? expected, message: `${field} is not a field of this request${advice}` };
}

/**
 * An added or missing letter counts as a typo only from this length on. In shorter names it often makes another word,
 * as in age and page.
 */
const NEAR_LENGTH_MIN = 5;

/** Normalizes a name, so that userId, user_id and UserID are equal. */
export function plainName(name: string): string {
  return name.toLowerCase().replace(/[^\p{L}\p{N}]/gu, "");
}

/** Finds the known name that differs by at most one added, missing, changed or swapped letter. */
export function nearName(name: string, known: readonly string[]): string | undefined {
  const sent = plainName(name);
  const same = known.find((one) => plainName(one) === sent);
  const isTypoOf = (one: string) =>
    (sent.length === one.length || Math.max(sent.length, one.length) >= NEAR_LENGTH_MIN) && isOneEditAway(sent, one);
  return same ?? known.find((one) => isTypoOf(plainName(one)));
}

function missingField(path: readonly string[], schema: TSchema, value: unknown): FieldError {
  const expected = nodeAt(schema, path)?.description ?? "present";
  const field = displayPath(path);
  const parent = path.slice(0, -1);
  const known = Object.keys(nodeAt(schema, parent)?.properties ?? {});
  const misspelt = Object.keys(propertiesOf(memberAt(value, parent)))
    .slice(0, known.length + ERRORS_MAX)
    .find((name) => !known.includes(name) && nearName(name, known) === path.at(-1));
  const advice = misspelt === undefined ? `it must be ${expected}` : `the request spells it ${displayName(misspelt)}`;
  return { field, expected, message: `${field} is missing; ${advice}` };
}

/** Characters that a caller can't see in its own value. */
const UNSEEN = [/[\p{Cc}\p{Cs}\p{Zl}\p{Zp}]/gu, /[\p{C}\p{Z}]/gu];
const CHARACTER_NAMES: Readonly<Record<string, string>> = {
  "\n": "a line break",
  "\r": "a line break",
  "\t": "a tab",
  " ": "a space",
};
const EXPLAINED_LENGTH_MAX = 2000;

/**
 * If a text fails its pattern only because of invisible characters, returns a clause for the error message that names
 * one, such as ", but it ends with a line break". Otherwise "".
 */
function unseenCause(pattern: string | undefined, sent: unknown): string {
  if (pattern === undefined || typeof sent !== "string" || sent.length > EXPLAINED_LENGTH_MAX) return "";
  const syntax = new RegExp(pattern, "u");
  const unseen = syntax.test(sent) ? undefined : UNSEEN.find((kind) => syntax.test(sent.replace(kind, "")));
  if (unseen === undefined) return "";
  const at = sent.search(unseen);
  const code = (sent.codePointAt(at) ?? 0).toString(16).toUpperCase().padStart(4, "0");
  const where = at === 0 ? "starts with" : sent.slice(at).replace(unseen, "") === "" ? "ends with" : "contains";
  // A space between words is plain to see.
  if (where === "contains" && sent.charAt(at) === " ") return "";
  return `, but it ${where} ${CHARACTER_NAMES[sent.charAt(at)] ?? `the character U+${code}`}`;
}

function wrongField(path: readonly string[], schema: TSchema, value: unknown): FieldError {
  const node = nodeAt(schema, path);
  if (path.length === 0) {
    return { field: "", expected: "a JSON object", message: "the request must be a JSON object" };
  }
  const described = node?.description ?? (node?.type === undefined ? "valid" : `of type ${node.type}`);
  const expected = withType(described, node?.type, memberAt(value, path));
  const field = displayPath(path);
  return {
    field,
    expected,
    message: `${field} must be ${expected}${unseenCause(node?.pattern, memberAt(value, path))}`,
    ...(node?.enum !== undefined && typeof memberAt(value, path) === "string" && { kind: "invalidWord" }),
  };
}

/** A number or boolean that was sent in quotes. In a query, the same text would have been accepted. */
const QUOTED_LITERAL = /^(-?[0-9]{1,16}|true|false)$/;

/**
 * Extends a field's description if the caller sent the wrong kind of value. For example, "at most 200 characters" alone
 * doesn't tell a caller that sent the number 4711 that it must send a string.
 */
function withType(described: string, type: string | undefined, sent: unknown): string {
  if (described === PREFIX_EXPECTED && typeof sent === "string" && isPattern(sent)) {
    return "a single sequence, such as INV or acme:INV: this call doesn't take a pattern";
  }
  if (type === "string") return typeof sent === "string" ? described : `a string: ${described}`;
  return typeof sent === "string" && QUOTED_LITERAL.test(sent) ? `${described}, without quotes` : described;
}

function memberAt(value: unknown, path: readonly string[]): unknown {
  let member = value;
  for (const name of path) {
    member = typeof member === "object" && member !== null ? Reflect.get(member, name) : undefined;
  }
  return member;
}

function nodeAt(schema: TSchema, path: readonly string[]): SchemaNode | undefined {
  let node: SchemaNode | undefined = schema;
  for (const name of path) {
    if (node?.items !== undefined) {
      node = node.items;
      continue;
    }
    const properties: Readonly<Record<string, SchemaNode>> = node?.properties ?? {};
    node = Object.hasOwn(properties, name) ? properties[name] : undefined;
  }
  return node;
}

function namesAt(params: object, key: string): string[] {
  const value: unknown = Reflect.get(params, key);
  return Array.isArray(value) ? value.filter((name) => typeof name === "string") : [];
}

/** Splits a JSON pointer into names (RFC 6901). */
function segments(pointer: string): string[] {
  if (pointer === "") return [];
  return pointer
    .slice(1)
    .split("/")
    .map((segment) => segment.replaceAll("~1", "/").replaceAll("~0", "~"));
}

const NAME_LENGTH_MAX = 100;

function displayPath(path: readonly string[]): string {
  return displayName(path.join("."));
}

/** Makes a field name safe to echo: limits its length and replaces control characters. */
export function displayName(name: string): string {
  // An empty name would read as the request as a whole.
  return name === "" ? '""' : name.slice(0, NAME_LENGTH_MAX).replace(/\p{C}/gu, "?");
}
