import type { Logger } from "pino";
import type { TSchema } from "typebox";
import { type FieldCheck, nearName, plainName, shownName } from "./field-check.js";
import type { FieldError } from "./problem.js";

/**
 * Some calls take any field, since programs written for older systems send more than the call reads. A field that was
 * meant to do something must not be lost that way: one that is nearly a known field, or that belongs to another call, is refused
 * with the name to send. Any other passes, and the log names it once.
 */

const RULES = Symbol("stray fields");
const ERRORS_MAX = 10;

interface StrayRules {
  /** Fields of other calls and other systems, each with what to send here, such as `delta`, or a sentence that says where it belongs. */
  readonly instead?: Readonly<Record<string, string>>;
  /** Fields of the record that may come back as they were read. The route compares them with what is stored: `lostChanges`. */
  readonly sentBack?: readonly string[];
}

interface SchemaNode {
  readonly properties?: Readonly<Record<string, SchemaNode>>;
  readonly items?: SchemaNode;
  readonly [RULES]?: StrayRules;
}

/** Says of an object's schema what its stray fields mean. */
export function withStrays<Schema extends TSchema>(schema: Schema, rules: StrayRules): Schema {
  return Object.defineProperty(schema, RULES, { value: rules });
}

/** @param pass called for each ignored field */
export function strayCheck(schema: TSchema, pass: (field: string) => void): FieldCheck {
  return (value) => {
    const errors: FieldError[] = [];
    collect(value, schema as SchemaNode, { path: "", errors, pass });
    return errors;
  };
}

interface Findings {
  readonly path: string;
  readonly errors: FieldError[];
  readonly pass: (field: string) => void;
}

function collect(value: unknown, schema: SchemaNode, findings: Findings): void {
  if (findings.errors.length >= ERRORS_MAX || typeof value !== "object" || value === null) return;
  const { path } = findings;
  if (Array.isArray(value)) {
    const { items = {} } = schema;
    for (const [place, item] of value.entries()) collect(item, items, { ...findings, path: `${path}[${place}]` });
    return;
  }
  const { properties } = schema;
  // A list, or an object that takes anything.
  if (properties === undefined) return;
  for (const [name, member] of Object.entries(value)) {
    const known = Object.hasOwn(properties, name) ? properties[name] : undefined;
    // Lists have many members, and most of them end here.
    if (known !== undefined && typeof member !== "object") continue;
    const inside = { ...findings, path: path === "" ? name : `${path}.${name}` };
    if (known !== undefined) collect(member, known, inside);
    else judge(name, schema, inside);
  }
}

function judge(name: string, schema: SchemaNode, { path, errors, pass }: Findings): void {
  const { instead = {}, sentBack = [] } = schema[RULES] ?? {};
  if (sentBack.includes(name)) return;
  const meant = meantBy(name, Object.keys(schema.properties ?? {}), instead);
  if (meant === undefined) pass(path.replace(/\[\d+\]/g, "[]"));
  else if (errors.length < ERRORS_MAX) errors.push(strayField(path, meant));
}

function meantBy(name: string, known: readonly string[], instead: Readonly<Record<string, string>>) {
  const given = plainName(name);
  const other = Object.keys(instead).find((one) => plainName(one) === given);
  const isKnown = known.some((one) => plainName(one) === given);
  return other === undefined || isKnown ? nearName(name, known) : instead[other];
}

function strayField(path: string, meant: string): FieldError {
  const field = shownName(path);
  const isName = !meant.includes(" ");
  const expected = isName ? meant : "absent";
  const advice = isName ? `did you mean ${meant}?` : meant;
  return { field, expected, message: `${field} is not a field of this request: ${advice}` };
}

/** Of a record that was sent back: fields with another value than the stored one, which this call would lose. */
export function lostChanges(
  given: Readonly<Record<string, unknown>>,
  stored: Readonly<Record<string, unknown>>,
  sentBack: readonly string[],
): readonly FieldError[] {
  return sentBack.flatMap((field) => {
    const value = given[field];
    if (value === undefined || value === null || JSON.stringify(value) === JSON.stringify(stored[field])) return [];
    const expected = "as it was read, or absent";
    return [{ field, expected, message: `${field} cannot be changed by this call: send it ${expected}` }];
  });
}

/** However many names callers make up, memory stays bounded. */
const NAMES_MAX = 1000;

/** Tells the log of each field of each call once. */
export function strayLog(logger: Pick<Logger, "info"> | undefined): (call: string) => (field: string) => void {
  const reported = new Set<string>();
  return (call) => (field) => {
    const name = `${call} ${field}`;
    if (reported.has(name) || reported.size >= NAMES_MAX) return;
    reported.add(name);
    logger?.info({ call, field: shownName(field) }, "callers send a field that this call does not read");
  };
}
