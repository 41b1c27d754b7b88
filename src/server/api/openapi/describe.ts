import { EXAMPLE_PARAMETERS } from "../schema/examples.js";

/**
 * Prepares the OpenAPI document for readers. A field's schema describes only its valid values, because error messages
 * quote that text. This module puts the field's purpose (schema/purpose.ts) in front, and removes the examples of
 * optional parameters, which Swagger UI's "Try it out" would otherwise send.
 */

interface Schema {
  readonly type?: unknown;
  readonly description?: string | undefined;
  readonly purpose?: string;
  readonly enum?: unknown;
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly items?: Schema;
}

interface Parameter {
  readonly name: string;
  readonly description?: string | undefined;
  readonly required?: boolean;
  readonly example?: unknown;
  readonly schema: Schema & { readonly examples?: unknown };
}

interface Operation {
  readonly operationId?: string;
  readonly parameters?: readonly Parameter[];
  readonly requestBody?: { readonly content: Readonly<Record<string, { readonly schema?: Schema }>> };
}

type PathItem = Readonly<Record<string, Operation>>;

export function withFieldPurposes<Document extends { readonly paths?: unknown }>(document: Document): Document {
  const paths = mapValues(Object(document.paths) as Readonly<Record<string, PathItem>>, (item) =>
    mapValues(item, operation),
  );
  return { ...document, paths };
}

function operation(one: Operation): Operation {
  const { operationId = "", parameters, requestBody } = one;
  return {
    ...one,
    ...(parameters === undefined ? {} : { parameters: parameters.map((each) => parameter(operationId, each)) }),
    ...(requestBody === undefined
      ? {}
      : { requestBody: { ...requestBody, content: mapValues(requestBody.content, body) } }),
  };

  function body<Media extends { readonly schema?: Schema }>(media: Media): Media {
    return media.schema === undefined ? media : { ...media, schema: withPurposes(media.schema) };
  }
}

/**
 * Swagger UI sends every parameter that has an example, so only required ones and those in EXAMPLE_PARAMETERS keep
 * theirs.
 */
function parameter(operationId: string, { example, ...declared }: Parameter): Parameter {
  const { examples: _, purpose: _purpose, ...schema } = declared.schema;
  // The value that "Try it out" sends for this parameter, if any.
  const sample = EXAMPLE_PARAMETERS[operationId]?.[declared.name] ?? (declared.required === true ? example : undefined);
  return {
    ...declared,
    ...(sample === undefined ? {} : { example: sample }),
    schema,
    ...described({ ...declared.schema, description: declared.description }),
  };
}

function withPurposes(schema: Schema): Schema {
  const { purpose: _, ...standard } = schema;
  const { properties, items } = schema;
  return {
    ...standard,
    ...described(schema),
    ...(items === undefined ? {} : { items: withPurposes(items) }),
    ...(properties === undefined ? {} : { properties: mapValues(properties, withPurposes) }),
  };
}

/** Enums and booleans need no description of their values. */
function described({ type, enum: choices, description, purpose }: Schema) {
  const isSelfEvident = type === "boolean" || choices !== undefined || description === undefined;
  return purpose === undefined ? {} : { description: isSelfEvident ? purpose : `${purpose} (${description})` };
}

export function mapValues<Value, Result>(
  values: Readonly<Record<string, Value>>,
  change: (value: Value, name: string) => Result,
): Readonly<Record<string, Result>> {
  return Object.fromEntries(Object.entries(values).map(([name, value]) => [name, change(value, name)]));
}
