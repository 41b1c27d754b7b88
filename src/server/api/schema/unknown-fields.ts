import type { Logger } from "pino";
import { type TSchema, Type } from "typebox";
import type { FieldError } from "./problem.js";
import { displayName, type FieldCheck, nearName, plainName, unknownAmong } from "./validator.js";

/**
 * Handles unknown request fields on the shop's and the legacy services' routes, whose clients send extra ones. Such a
 * field is ignored and logged once. It is rejected instead if it looks like a typo of a known field, or if the route's
 * `OlderService` rules list it.
 */

const RULES = Symbol("unknown field rules");
const ERRORS_MAX = 10;
/** Limits the work for one request, because each unknown name is compared with all known ones on the node's thread. */
const IGNORED_MAX = 1000;
const TOO_MANY = {
  field: "",
  expected: "fewer fields",
  message: `the request has more than ${IGNORED_MAX} unknown fields`,
};

/** The unknown fields that an older service's routes still reject. */
export interface OlderService {
  /**
   * Groups of synonyms, each separated by spaces. With "quantity delta", a request that sends `quantity` where the
   * schema has `delta` is rejected with a hint.
   */
  readonly synonyms?: readonly string[];
  /** Maps a rejected field to the field to send instead, or to a sentence that says what to do. */
  readonly instead?: Readonly<Record<string, string>>;
  /** Whether to reject a field of this name anyway, because the caller would be harmed if it were silently ignored. */
  readonly rejects?: (name: string, known: readonly string[]) => boolean;
}

interface UnknownFieldRules {
  readonly older?: OlderService | undefined;
  /**
   * Read-only fields, such as `id`, that a client may send when it posts back a record that it has read. The route can
   * use `lostChanges` to reject changed values.
   */
  readonly sentBack?: readonly string[];
  /** `sentBack` applies only if the object has all these fields, which show that the client got it from a response. */
  readonly readIf?: readonly string[];
  /** For a query's schema: the body's fields. They are rejected with the hint to send them in the body. */
  readonly misplaced?: readonly string[];
}

interface SchemaNode {
  readonly properties?: Readonly<Record<string, SchemaNode>>;
  readonly items?: SchemaNode;
  readonly [RULES]?: UnknownFieldRules;
}

export function withUnknownFields<Schema extends TSchema>(schema: Schema, rules: UnknownFieldRules): Schema {
  return Object.defineProperty(schema, RULES, { value: rules });
}

/** The query schema of a route that takes all its input from this body. */
export function queryBeside(body: TSchema): TSchema {
  return withUnknownFields(Type.Object({}), {
    older: (body as SchemaNode)[RULES]?.older && {},
    misplaced: namesIn(body),
  });
}

/** All field names of a schema, at any depth. */
function namesIn({ properties = {}, items }: SchemaNode): readonly string[] {
  return items ? namesIn(items) : Object.entries(properties).flatMap(([name, node]) => [name, ...namesIn(node)]);
}

/**
 * Builds a check that returns the errors for a request's unknown fields.
 * @param onIgnored called with each field that is ignored
 * @param fallback the rules for objects whose schema has no `older` rules
 */
export function unknownFieldCheck(
  schema: TSchema,
  onIgnored: (field: string) => void,
  fallback: OlderService = {},
): FieldCheck {
  const callFields = namesIn(schema);
  return (request) => {
    const errors: FieldError[] = [];
    // Every item of a long list may have the same unknown fields.
    const ignored = new Set<string>();
    for (const field of findUnknown(request, schema, "")) {
      const path = field.path.replace(/\[\d+\]/g, "[]");
      const error = ignored.has(path) ? undefined : rejection(field, callFields, fallback);
      if (error === undefined) ignored.add(path);
      else if (errors.push(error) === ERRORS_MAX) break;
      if (ignored.size > IGNORED_MAX) return [TOO_MANY];
    }
    for (const path of ignored) onIgnored(path);
    return errors;
  };
}

interface UnknownField {
  readonly name: string;
  readonly path: string;
  /** The schema of the object that contains the field. */
  readonly node: SchemaNode;
}

function* findUnknown(value: unknown, node: SchemaNode, path: string): Generator<UnknownField> {
  if (typeof value !== "object" || value === null) return;
  if (!Array.isArray(value)) return yield* findUnknownMembers(value, node, path && `${path}.`);
  if (node.items === undefined) return;
  for (const [index, item] of value.entries()) yield* findUnknown(item, node.items, `${path}[${index}]`);
}

function* findUnknownMembers(value: object, node: SchemaNode, start: string): Generator<UnknownField> {
  const { properties, [RULES]: { sentBack = [], readIf = [] } = {} } = node;
  if (properties === undefined) return;
  const isRecord = readIf.every((name) => name in value);
  for (const [name, member] of Object.entries(value)) {
    const known = Object.hasOwn(properties, name) ? properties[name] : undefined;
    if (known !== undefined && typeof member === "object") yield* findUnknown(member, known, start + name);
    if (known === undefined && !(isRecord && sentBack.includes(name))) yield { name, path: start + name, node };
  }
}

/** @returns undefined if the field is ignored */
function rejection(
  { name, path, node }: UnknownField,
  callFields: readonly string[],
  fallback: OlderService,
): FieldError | undefined {
  const { properties = {}, [RULES]: { older = fallback, sentBack = [], misplaced = [] } = {} } = node;
  const known = Object.keys(properties);
  const normalized = plainName(name);
  const isSameName = (one: string) => plainName(one) === normalized;
  // Look for what the caller meant: another spelling of a known field, the route's advice, a synonym, or a typo.
  const synonyms = older.synonyms?.map((row) => row.split(" ")).find((row) => row.some(isSameName)) ?? [];
  const [, advice = misplaced.some(isSameName) ? "send it in the body" : undefined] =
    Object.entries(older.instead ?? {}).find(([one]) => isSameName(one)) ?? [];
  const suggestion =
    known.find(isSameName) ?? advice ?? synonyms.find((one) => known.includes(one)) ?? nearName(name, known);
  // A name that resembles a field elsewhere in the request is a mistake too, although there is no suggestion for it.
  const isMistake = (suggestion ?? nearName(name, [...callFields, ...sentBack])) !== undefined;
  return isMistake || older.rejects?.(name, known) === true ? unknownAmong(path, known, suggestion) : undefined;
}

/**
 * Returns an error for each read-only field that the client sent back with a value other than the stored one. The call
 * would otherwise drop that change silently.
 */
export function lostChanges(
  normalized: Readonly<Record<string, unknown>>,
  stored: Readonly<Record<string, unknown>>,
  sentBack: readonly string[],
): readonly FieldError[] {
  return sentBack.flatMap((field) => {
    const value = normalized[field];
    if (value === undefined || value === null || JSON.stringify(value) === JSON.stringify(stored[field])) return [];
    const expected = "unchanged or omitted";
    return [{ field, expected, message: `${field} is read-only here: send it unchanged, or omit it` }];
  });
}

/** The most ignored fields that are remembered and logged, so that made-up names can't exhaust memory. */
const NAMES_MAX = 1000;

/** Logs each ignored field of each route once. */
export function ignoredFieldLog(logger: Pick<Logger, "info"> | undefined): (call: string) => (field: string) => void {
  const reported = new Set<string>();
  return (call) => (field) => {
    const name = `${call} ${field}`;
    if (reported.has(name) || reported.size >= NAMES_MAX) return;
    reported.add(name);
    logger?.info({ call, field: displayName(field) }, "ignoring an unknown request field");
  };
}
