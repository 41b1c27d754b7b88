import { invalid, snakeCase } from "./arguments.js";
import { FolioError } from "./error.js";

/**
 * Converts between bigint on the wire and the callers' safe integers. A value that doesn't fit is an error, in either
 * direction.
 */

type WithNumbers<Message> = {
  [Name in keyof Message]-?: bigint extends Message[Name] ? Exclude<Message[Name], bigint> | number : Message[Name];
};

/** Copies a message, with its own int64 fields as numbers. */
export function toNumbers<Message extends object>(message: Message): WithNumbers<Message> {
  const copy: Record<string, unknown> = {};
  for (const name in message) {
    const value = message[name];
    const isInt64 = typeof value === "bigint";
    if (isInt64 && !Number.isSafeInteger(Number(value))) {
      const field = snakeCase(name);
      throw new FolioError("INTERNAL_ERROR", `response ${field} is not a safe integer: ${value}`, { field });
    }
    copy[name] = isInt64 ? Number(value) : value;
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
