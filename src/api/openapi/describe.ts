import { EXAMPLE_PARAMETERS } from "../schema/examples.js";
import { FIELD_PURPOSES, OPERATION_PURPOSES } from "./field-descriptions.js";

/**
 * The schemas of requests say what a field may hold, since that is what an error quotes. The documentation should first say what a
 * field is for, and its "Try it out" must not send every parameter that has an example.
 */

interface Schema {
  readonly type?: unknown;
  readonly description?: string | undefined;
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
    return media.schema === undefined ? media : { ...media, schema: withPurposes(operationId, media.schema) };
  }
}

/**
 * Swagger UI sends every parameter that has an example, so only required ones and those in EXAMPLE_PARAMETERS keep
 * theirs.
 */
function parameter(operationId: string, { example, ...declared }: Parameter): Parameter {
  const { examples: _, ...schema } = declared.schema;
  const tried = EXAMPLE_PARAMETERS[operationId]?.[declared.name] ?? (declared.required === true ? example : undefined);
  return {
    ...declared,
    ...(tried === undefined ? {} : { example: tried }),
    schema,
    ...described(operationId, declared.name, { ...schema, description: declared.description }),
  };
}

function withPurposes(operationId: string, schema: Schema): Schema {
  const { properties, items } = schema;
  return {
    ...schema,
    ...(items === undefined ? {} : { items: withPurposes(operationId, items) }),
    ...(properties === undefined
      ? {}
      : {
          properties: mapValues(properties, (field, name) => ({
            ...withPurposes(operationId, field),
            ...described(operationId, name, field),
          })),
        }),
  };
}

/** Enums and booleans need no description of their values. */
function described(operationId: string, name: string, { type, enum: choices, description }: Schema) {
  const purpose = OPERATION_PURPOSES[operationId]?.[name] ?? FIELD_PURPOSES[name];
  const isSelfEvident = type === "boolean" || choices !== undefined || description === undefined;
  return purpose === undefined ? {} : { description: isSelfEvident ? purpose : `${purpose} (${description})` };
}

function mapValues<Value, Result>(
  values: Readonly<Record<string, Value>>,
  change: (value: Value, name: string) => Result,
): Readonly<Record<string, Result>> {
  return Object.fromEntries(Object.entries(values).map(([name, value]) => [name, change(value, name)]));
}
