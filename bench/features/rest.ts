import { getJson } from "../lib/measured-cluster.js";

export type Fields = Readonly<Record<string, unknown>>;

interface Operation {
  readonly operationId: string;
  readonly parameters?: readonly { readonly name: string; readonly in: string }[];
}

/** A node's REST routes, by their names in /openapi.json. */
export interface Rest {
  readonly names: readonly string[];
  /** Reads the whole response. @throws Error unless the call succeeded */
  send(name: string, fields?: Fields): Promise<Buffer>;
  json<Body>(name: string, fields?: Fields): Promise<Body>;
}

const TIMEOUT_MS = 600_000;

/** These calls report a failure in a response with the status 200. */
const FAILURES: Readonly<Record<string, RegExp>> = {
  planSequences: /"outcome":"refused"/,
  previewNumbers: /"refusal":"/,
  putProducts: /"result":"refused"/,
};

export async function restOf(origin: string, apiKey: string): Promise<Rest> {
  const paths = (await getJson(`${origin}/openapi.json`))["paths"] as Record<string, Record<string, Operation>>;
  const routes = Object.entries(paths).flatMap(([path, methods]) =>
    Object.entries(methods).map(([method, operation]) => ({ ...operation, path, method: method.toUpperCase() })),
  );
  const send = async (name: string, fields: Fields = {}) => {
    const route = routes.find(({ operationId }) => operationId === name);
    if (route === undefined) throw new Error(`the node has no route ${name}`);
    const { method, path, parameters = [] } = route;
    const fieldsIn = (place: string) =>
      Object.entries(fields).filter(
        ([field]) => (parameters.find((one) => one.name === field)?.in ?? "body") === place,
      );
    const filled = path.replace(/\{(\w+)\}/g, (_, field: string) => encodeURIComponent(String(fields[field])));
    const url = new URL(filled, origin);
    for (const [field, value] of fieldsIn("query")) url.searchParams.set(field, String(value));
    const hasBody = method === "POST" || fieldsIn("body").length > 0;
    const response = await fetch(url, {
      method,
      headers: { "x-api-key": apiKey, ...(hasBody && { "content-type": "application/json" }) },
      ...(hasBody && { body: JSON.stringify(Object.fromEntries(fieldsIn("body"))) }),
      signal: AbortSignal.timeout(TIMEOUT_MS),
    });
    const body = Buffer.from(await response.arrayBuffer());
    if (!response.ok || FAILURES[name]?.test(body.toString())) {
      throw new Error(`${method} ${filled} returned ${response.status}: ${body}`);
    }
    return body;
  };
  return {
    names: routes.map(({ operationId }) => operationId),
    send,
    json: async (name, fields) => JSON.parse((await send(name, fields)).toString()),
  };
}
