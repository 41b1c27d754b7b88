import type { GrantedRanges } from "../generated/sequentialid/sequential_id.js";
import { checkList, invalid, snakeCase } from "./arguments.js";
import { FolioError } from "./error.js";
import type { GivenGrantedRange } from "./generated/options.js";
import { shapes } from "./generated/shapes.js";

// Converts between bigint on the wire and the callers' safe integers. A value that doesn't fit is an error, in either
// direction.

type WithNumbers<Message> = {
  [Name in keyof Message]-?: bigint extends Message[Name]
    ? Exclude<Message[Name], bigint> | number
    : Message[Name] extends readonly (infer Item extends object)[]
      ? WithNumbers<Item>[]
      : Message[Name];
};

/** Copies a message, with its int64 fields and those in its lists as numbers. */
export function toNumbers<Message extends object>(message: Message): WithNumbers<Message> {
  const copy: Record<string, unknown> = {};
  for (const name in message) {
    const value = message[name];
    const isInt64 = typeof value === "bigint";
    if (isInt64 && !Number.isSafeInteger(Number(value))) {
      const field = snakeCase(name);
      throw new FolioError("INTERNAL_ERROR", `response ${field} is not a safe integer: ${value}`, { field });
    }
    const isList = Array.isArray(value) && typeof value[0] === "object";
    copy[name] = isInt64 ? Number(value) : isList ? value.map(toNumbers) : value;
  }
  return copy as WithNumbers<Message>;
}

export function optionalInt64(value: number | undefined, field: string): bigint | undefined {
  if (value === undefined) return undefined;
  if (Number.isSafeInteger(value)) return BigInt(value);
  throw invalid(field, "must be an integer of at most 2^53-1");
}

/** The node checks the range. This only checks that the value fits the field. */
export function optionalInt32(value: number | undefined, field: string): number | undefined {
  if (value === undefined || (Number.isInteger(value) && Math.abs(value) < 2 ** 31)) return value;
  throw invalid(field, "must be an integer of at most 2^31-1");
}

export function toGrantedRanges(ranges: readonly GivenGrantedRange[] | undefined) {
  return (ranges && {
    items: checkList(ranges, shapes.GivenGrantedRange, "ranges").map((range) => ({
      validFrom: "",
      validUntil: "",
      ...range,
      ...integers(optionalInt64, range, "start", "maximum"),
    })),
  }) as GrantedRanges | undefined;
}

/** Converts the named integer fields of `source` to their wire type, keeping their names. */
export function integers<Name extends string, Wire>(
  convert: (value: number | undefined, field: string) => Wire,
  source: { readonly [Key in NoInfer<Name>]?: number | undefined },
  ...names: readonly Name[]
): Record<Name, Wire> {
  return Object.fromEntries(names.map((name) => [name, convert(source[name], name)])) as Record<Name, Wire>;
}

/** Fills in the fields that a node didn't send. */
export function withPresets<Fields extends object, Presets extends { [Name in keyof Fields]?: unknown }>(
  fields: Fields,
  presets: Presets,
) {
  const filled = Object.entries(presets).map(([name, preset]) => [name, fields[name as keyof Fields] ?? preset]);
  return Object.fromEntries(filled) as { [Name in keyof Presets & keyof Fields]-?: NonNullable<Fields[Name]> };
}

/** Asserts that a response has a required part. */
export function present<Part>(part: Part | undefined, field: string): Part {
  if (part !== undefined) return part;
  throw new FolioError("INTERNAL_ERROR", `the response has no ${field}`, { field });
}

/**
 * Rejects lone surrogates. They would arrive as U+FFFD, so two documents could become one.
 * @throws FolioError VALIDATION_ERROR
 */
export function requireUnicode(request: object): void {
  for (const [name, value] of Object.entries(request)) {
    if (typeof value === "object" && value !== null) requireUnicode(value);
    if (typeof value !== "string" || !/\p{Surrogate}/u.test(value)) continue;
    throw invalid(name, "must not contain unpaired Unicode surrogates");
  }
}
