import type { FastifyReply, FastifyRequest, FastifySchemaCompiler } from "fastify";
import type { TSchema } from "typebox";
import type { RestApp } from "../../../server/api/rest/types.js";
import { tolerantValidator } from "../../../server/api/rest/validator.js";
import { invalidFields } from "../../../server/api/schema/problem.js";
import { ignoredFieldLog, type OlderService, withUnknownFields } from "../../../server/api/schema/unknown-fields.js";
import { displayName } from "../../../server/api/schema/validator.js";

// Clients of the older services send extra fields, so their request shapes, whose schemas have `older` rules, ignore
// unknown fields and report them. The shapes that Folio added reject every unknown field.

/** Words that suggest an amount of money. A list that ignored such a filter would return the wrong records. */
const MONEY = new Set([
  ..."price tax vat gst discount rebate coupon voucher promo amount sum total subtotal net gross".split(" "),
  ..."cost fee charge surcharge tip refund credit shipping currency percent percentage rate".split(" "),
]);
/** A name that ends in one of these words is no amount of money, and may be ignored: `shipping_address`, `vat_id`. */
const LABELS = new Set(["id", "number", "address", "method", "name", "note"]);

/**
 * Each row lists names that callers confuse, without underscores. If a route has one field of a row, it rejects the
 * other names instead of ignoring them: `qty` is rejected where the field is `quantity`.
 */
const SYNONYMS = [
  "delta quantity pieces available counted count stock qty amount",
  "productid sku product",
  "storeid store",
  "idempotencykey key",
  "version expectedversion ifversion",
  "products productids lines changes items updates allotments",
  "status orderstatus state active",
  "waitseconds wait timeout",
  "holdseconds helduntil",
  // Paging and filter parameters. A list route that ignored one of them would return the wrong records.
  "pagesize limit perpage size page offset cursor after before since until id email name q query filter sort",
].map((row) => row.split(" "));

function wordsOf(name: string): readonly string[] {
  return name.split(/[^a-zA-Z]+|(?<=[a-z])(?=[A-Z])/).map((word) => word.toLowerCase());
}

/** Whether ignoring this unknown field could give a wrong result. @param known the fields that the route accepts */
function isRiskyToIgnore(name: string, known: readonly string[]): boolean {
  const words = wordsOf(name);
  const fields = known.map(wordsOf);
  const rows = SYNONYMS.filter((row) => row.includes(words.join("")));
  if (fields.some((field) => rows.some((row) => row.includes(field.join("")) && !LABELS.has(field.join("")))))
    return true;
  if (LABELS.has(words.at(-1) ?? "")) return false;
  // Reject a name that starts with the same word as a known field, such as `hold_minutes` for `hold_seconds`.
  if (fields.some((field) => field[0] === words[0] && field.at(-1) !== "id")) return true;
  return words.some((word) => MONEY.has(word) || MONEY.has(word.replace(/(?<=x)es$|s$/, "")));
}

/** Marks the query of an older service's list, which only rejects an unknown name if it could change the result. */
export function olderListQuery<Schema extends TSchema>(schema: Schema): Schema {
  return withUnknownFields(schema, { older: { instead: FORMAT_HINT, rejects: isRiskyToIgnore } });
}

const FORMAT_HINT = { format: "the Accept header chooses between JSON and HTML" };

/** The rules for schemas without `older` rules. */
const REJECT_ALL: OlderService = { instead: FORMAT_HINT, rejects: () => true };

/** Maps a validated body or query object to the names of its fields that the route ignores. */
const IGNORED = new WeakMap<object, readonly string[]>();

/** Compiles a route's schemas. The unknown fields that a schema tolerates are logged and kept for `ignoredFields`. */
export function lenientValidator(
  logger: Parameters<typeof ignoredFieldLog>[0],
  reject: Parameters<typeof tolerantValidator>[1],
): FastifySchemaCompiler<TSchema> {
  const log = ignoredFieldLog(logger);
  return (part) => {
    let ignored: string[] = [];
    const onIgnored = (call: string) => (field: string) => {
      ignored.push(field);
      log(call)(field);
    };
    const validate = tolerantValidator(onIgnored, reject, REJECT_ALL)(part);
    return (value: unknown) => {
      ignored = [];
      const result = validate(value);
      if (ignored.length > 0) IGNORED.set(Object(result).value ?? value, ignored);
      return result;
    };
  };
}

const NAMES_MAX = 1000;
/** Proxies limit the size of headers. */
const HEADER_LENGTH_MAX = 2000;

/**
 * The fields of a validated request that its route ignores. If the route has no schema for the body or the query, all
 * fields there are ignored.
 */
export function ignoredFields({ body, query, routeOptions: { schema } }: FastifyRequest): readonly string[] {
  const ignoredIn = (part: unknown, partSchema: unknown): readonly string[] => {
    if (typeof part !== "object" || part === null) return [];
    return partSchema === undefined ? Object.keys(part).slice(0, NAMES_MAX) : (IGNORED.get(part) ?? []);
  };
  return [...ignoredIn(body, schema?.body), ...ignoredIn(query, schema?.querystring)].map(displayName);
}

export interface UnknownFieldOptions {
  /** Rejects a call with a field that it would ignore. */
  readonly rejectsUnknownFields?: boolean;
}

/** Makes this scope's responses name ignored fields in a header, or rejects such calls. */
export function reportIgnoredFields(app: RestApp, { rejectsUnknownFields }: UnknownFieldOptions): void {
  app.addHook("preHandler", async (request, reply) => {
    if (rejectsUnknownFields) return rejectIgnoredFields(request);
    const ignored = ignoredFields(request);
    if (ignored.length > 0) setIgnoredHeader(reply, ignored);
  });
}

/** @throws Problem if the request has a field that its route would ignore */
export function rejectIgnoredFields(request: FastifyRequest): void {
  const errors = ignoredFields(request)
    .slice(0, 10)
    .map((field) => ({ field, expected: "absent", message: `${field} is not a field of this request` }));
  if (errors.length > 0) throw invalidFields(errors);
}

/**
 * Adds known fields that have no effect on this request to the ignored ones in its response. Unlike unknown fields, they
 * are never rejected.
 */
export function reportUnusedFields(reply: FastifyReply, names: readonly string[]): void {
  if (names.length === 0) return;
  const body: object = Object(reply.request.body);
  IGNORED.set(body, [...(IGNORED.get(body) ?? []), ...names]);
  setIgnoredHeader(reply, ignoredFields(reply.request));
}

function setIgnoredHeader(reply: FastifyReply, ignored: readonly string[]): void {
  const escaped = ignored.map((name) =>
    name.replace(/[^\w.[\]-]/gu, (sign) => Buffer.from(sign).toString("hex").toUpperCase().replace(/../g, "%$&")),
  );
  reply.header("folio-ignored-fields", escaped.join(", ").slice(0, HEADER_LENGTH_MAX));
}
