import type { Static, TObject, TProperties } from "typebox";
import { propertiesOf } from "../../../lib/properties.js";
import { fieldsValidator } from "../schema/validator.js";

// Converts between protobuf messages (camelCase, bigint) and the JSON that schemas describe (snake_case, number).

type Json = Record<string, unknown>;

interface SchemaNode {
  readonly properties?: TProperties;
  readonly items?: SchemaNode;
}

/** Builds a function that reads a message's fields and validates them as REST does. It throws VALIDATION_ERROR. */
export function requestReader<Request extends TProperties>(
  request: Request,
): (message: object) => Static<TObject<Request>> {
  const read = fieldReader(request, "");
  const validate = fieldsValidator(request);
  return (message) => validate(read(message));
}

/** @param unset the value that stands for an absent field: proto3 can't tell "" from absent unless a field is `optional` */
function fieldReader(properties: TProperties, unset: "" | undefined): (message: object) => Json {
  const readers = Object.entries(properties).map(([name, schema]) => ({
    name,
    key: camelCase(name),
    read: valueReader(schema, undefined),
  }));
  return (message) => {
    const fields: Json = {};
    for (const { name, key, read } of readers) {
      const value = (message as Json)[key];
      if (value !== undefined && value !== unset) fields[name] = read(value);
    }
    return fields;
  };
}

/**
 * Builds the reader for one field's value. In the messages of a list, "" counts as absent. In a nested message outside
 * a list, it is kept, because in ConfigInfo, "" clears a setting.
 */
function valueReader({ properties, items }: SchemaNode, unset: "" | undefined): (value: unknown) => unknown {
  if (properties !== undefined) {
    const read = fieldReader(properties, unset);
    return (value) => read(propertiesOf(value));
  }
  if (items !== undefined) {
    const read = valueReader(items, "");
    return (values) => (Array.isArray(values) ? values.map(read) : values);
  }
  // Losing precision is safe: such a large int64 exceeds every schema's maximum, so it is rejected.
  return (value) => (typeof value === "bigint" ? Number(value) : value);
}

type CamelCase<Name> = Name extends `${infer Head}_${infer Rest}` ? `${Head}${Capitalize<CamelCase<Rest>>}` : Name;
type AsMessage<Value> = Value extends number
  ? bigint
  : Value extends null
    ? undefined
    : Value extends readonly (infer Item)[]
      ? AsMessage<Item>[]
      : Value extends object
        ? { [Name in keyof Value as CamelCase<Name>]: AsMessage<Value[Name]> }
        : Value;

/** Converts a JSON response to a message whose integers are all int64. */
export function toMessage<Response>(response: Response): AsMessage<Response>;
export function toMessage(response: unknown): unknown {
  if (typeof response === "number") return BigInt(response);
  if (Array.isArray(response)) return response.map(toMessage);
  if (typeof response !== "object") return response;
  if (response === null) return undefined;
  const message: Json = {};
  for (const name in response) message[camelCase(name)] = toMessage((response as Json)[name]);
  return message;
}

function camelCase(name: string): string {
  if (!name.includes("_")) return name;
  return name.replace(/_([a-z])/g, (_, letter: string) => letter.toUpperCase());
}
