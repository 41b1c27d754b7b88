import { withNullAsType } from "../schema/responses.js";
import { mapValues } from "./describe.js";

// Prepares the OpenAPI document's schemas for generators of typed clients. They still describe the same JSON.

interface Schema {
  readonly $ref?: string;
  readonly type?: string | readonly string[];
  readonly format?: string;
  readonly enum?: readonly unknown[];
  readonly anyOf?: readonly Schema[];
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly items?: Schema;
}

interface Body {
  readonly content?: Readonly<Record<string, { readonly schema?: Schema }>>;
}

interface Operation {
  readonly operationId?: string;
  readonly tags?: readonly string[];
  readonly parameters?: readonly { readonly name: string; readonly schema: Schema }[];
  readonly requestBody?: Body;
  readonly responses: Readonly<Record<string, Body>>;
}

interface Document {
  readonly paths?: unknown;
  readonly components?: { readonly schemas?: object };
}

const JSON_TYPE = "application/json";

/**
 * Rewrites one schema, whose inner schemas are already rewritten. Without a format, generators choose 32-bit integers,
 * which counters outgrow. For `anyOf: [X, null]`, NSwag writes an empty class instead of a nullable X.
 */
export function withPlainType(schema: Schema): Schema {
  if (schema.type === "integer") return { format: "int64", ...schema };
  return withNullAsType(schema);
}

/**
 * Adapts the document to NSwag, which parses a download as JSON unless it is binary, and takes an enum without a type
 * for one of integers. This isn't the default, because other generators would change the types of their downloads.
 */
export function forNswag(document: object): object {
  return JSON.parse(JSON.stringify(document), (name, value) => {
    const isDownload = name === "text/csv" || (name.startsWith("application/") && name !== JSON_TYPE);
    if (isDownload && value?.schema?.type === "string") {
      return { ...value, schema: { ...value.schema, format: "binary" } };
    }
    return typeof value?.enum?.[0] === "string" ? { type: "string", ...value } : value;
  });
}

/**
 * Moves the objects and enums of parameters and JSON bodies to `components`. Otherwise generators number them, as in
 * `Response16`, and the numbers shift whenever a call is added.
 *
 * Each gets the name that orval derives for an unnamed schema, such as `ConfirmBody` or `ListGaps200GapsItem`, because
 * users' programs import those names. For the same reason, equal schemas aren't merged.
 * @param tags only operations with one of these tags are changed
 */
export function withNamedSchemas<Whole extends Document>(document: Whole, tags: readonly string[]): Whole {
  const schemas: Record<string, Schema> = { ...document.components?.schemas };
  const items: Readonly<Record<string, Readonly<Record<string, Operation>>>> = Object(document.paths);
  const paths = mapValues(items, (item) => mapValues(item, nameOperation));
  return { ...document, paths, components: { ...document.components, schemas } };

  function nameOperation(operation: Operation): Operation {
    const { operationId, requestBody, responses } = operation;
    if (operationId === undefined || !operation.tags?.some((tag) => tags.includes(tag))) return operation;
    // orval puts an underscore before a JavaScript keyword.
    const name = operationId === "void" ? "_Void" : pascalCase(operationId);
    const parameters = operation.parameters?.map((parameter) => ({
      ...parameter,
      schema: nameSchema(parameter.schema, name + pascalCase(parameter.name)),
    }));
    return {
      ...operation,
      ...(parameters === undefined ? {} : { parameters }),
      ...(requestBody === undefined ? {} : { requestBody: nameBody(requestBody, `${name}Body`) }),
      responses: mapValues(responses, (response, status) => nameBody(response, name + status)),
    };
  }

  function nameBody(body: Body, name: string): Body {
    const { content = {} } = body;
    const json = content[JSON_TYPE];
    if (json?.schema === undefined) return body;
    // If there are several media types, orval counts them in words. Folio lists JSON first.
    const schema = nameSchema(json.schema, Object.keys(content).length > 1 ? `${name}One` : name);
    return { ...body, content: { ...content, [JSON_TYPE]: { ...json, schema } } };
  }

  function nameSchema(schema: Schema, name: string): Schema {
    const { type, items, properties, anyOf } = schema;
    if (items !== undefined) return { ...schema, items: nameSchema(items, `${name}Item`) };
    if (schema.enum !== undefined) return define(name, schema);
    if (anyOf?.every((variant) => variant.type === "object")) {
      const variants = anyOf.map((variant, index) => nameSchema(variant, `${name}Variant${index + 1}`));
      return define(name, { ...schema, anyOf: variants });
    }
    if (properties === undefined) return schema;
    return define(name, {
      ...schema,
      // ["object"] means the same as "object", but makes orval write a type alias, as it does for unnamed schemas.
      // An interface couldn't be passed as a Record<string, unknown>.
      type: [type ?? "object"].flat(),
      properties: mapValues(properties, (field, key) => nameSchema(field, name + pascalCase(key))),
    });
  }

  function define(name: string, schema: Schema): Schema {
    if (name in schemas) throw new Error(`two schemas in the OpenAPI document are named ${name}`);
    schemas[name] = schema;
    return { $ref: `#/components/schemas/${name}` };
  }
}

function pascalCase(name: string): string {
  return name.replace(/(?:^|[\W_]+)(\w)/g, (_, letter: string) => letter.toUpperCase());
}
