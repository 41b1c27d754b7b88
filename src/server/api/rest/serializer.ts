import { setImmediate as turn } from "node:timers/promises";
import buildSerializer from "fast-json-stringify";
import type { FastifyReply } from "fastify";
import { withNullAsType } from "../schema/responses.js";

const ITEMS_PER_SLICE = 250;

type Serializer = (response: unknown) => string;

/**
 * Serializes responses by their schemas. Each is compiled on first use, because compiling all of them took a fifth of
 * the start-up time.
 */
export const responseSerializer = ({ schema }: { readonly schema: unknown }): Serializer => {
  let serialize: Serializer | undefined;
  return (response) => {
    serialize ??= compile(schema);
    return serialize(response);
  };
};

/**
 * Keeps `anyOf` from the library, which would stall the node's thread by compiling validators and running them on every
 * value. If a response has several forms, the first one whose required fields are all present is used.
 */
function compile(schema: unknown): Serializer {
  const { anyOf }: { readonly anyOf?: readonly { readonly required?: readonly string[] }[] } = Object(schema);
  if (anyOf === undefined) {
    return buildSerializer(JSON.parse(JSON.stringify(schema), (_name, value) => value && withNullAsType(value)));
  }
  const forms = anyOf.map((form) => ({
    required: form.required ?? [],
    serialize: responseSerializer({ schema: form }),
  }));
  return (response) => {
    const form = forms.find(({ required }) => required.every((field) => Object(response)[field] !== undefined));
    if (form === undefined) throw new TypeError("the response has none of its schema's forms");
    return form.serialize(response);
  };
}

/**
 * Gives the same bytes as `reply.serialize`, but lets the node work between slices of the response's long lists. It first
 * writes the response with those lists empty, and then fills each `"gaps":[]`. That can't occur in a user's text, whose
 * quotes are escaped.
 */
export async function serializeInSlices(reply: FastifyReply, response: Record<string, unknown>): Promise<Buffer> {
  const lists = Object.entries(response).filter(
    (field): field is [string, unknown[]] => Array.isArray(field[1]) && field[1].length > ITEMS_PER_SLICE,
  );
  const emptied = Object.fromEntries(lists.map(([name]) => [name, []]));
  let json = Buffer.from(String(reply.serialize({ ...response, ...emptied })));
  for (const [name, items] of lists) {
    const schema = Object(reply.routeOptions.schema?.response)[reply.statusCode].properties[name];
    const slices: Buffer[] = [];
    for (let first = 0; first < items.length; first += ITEMS_PER_SLICE) {
      await turn();
      const slice = reply.serializeInput(Object(items.slice(first, first + ITEMS_PER_SLICE)), schema);
      slices.push(Buffer.from((first === 0 ? "" : ",") + String(slice).slice(1, -1)));
    }
    const inside = json.indexOf(`"${name}":[]`) + `"${name}":[`.length;
    json = Buffer.concat([json.subarray(0, inside), ...slices, json.subarray(inside)]);
  }
  return json;
}
