import type { RestApp } from "../../../../src/server/api/rest/types.js";

const SCHEMAS = "#/components/schemas/";

/** Reads a server's OpenAPI document, and replaces each reference to a named schema with that schema. */
export async function inlinedOpenApi<Document = Readonly<Record<string, unknown>>>(app: RestApp): Promise<Document> {
  const document = (await app.inject({ url: "/openapi.json" })).json();
  const inlined = JSON.stringify(document, (_name, value) =>
    value?.$ref?.startsWith(SCHEMAS) ? document.components.schemas[value.$ref.slice(SCHEMAS.length)] : value,
  );
  return JSON.parse(inlined);
}
