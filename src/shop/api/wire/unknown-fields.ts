import type { FastifyRequest, FastifySchemaCompiler } from "fastify";
import type { TSchema } from "typebox";
import type { RestApp } from "../../../api/rest/types.js";
import { tolerantValidator } from "../../../api/rest/validator.js";
import { invalidFields } from "../../../api/schema/problem.js";
import type { OlderService } from "../../../api/schema/unknown-fields.js";
import { ignoredFieldLog } from "../../../api/schema/unknown-fields.js";
import { displayName } from "../../../api/schema/validator.js";

const MONEY = new Set([
  ..."price tax vat gst discount rebate coupon voucher promo amount sum total subtotal net gross".split(" "),
  ..."cost fee charge surcharge tip refund credit shipping currency percent percentage rate".split(" "),
]);
/** As the last word, these make a name harmless: `shipping_address`, `vat_id`. */
const LABELS = new Set(["id", "number", "address", "method", "name", "note"]);

/** Names that callers use for the same thing, without underscores. A call that reads one of a row rejects the others. */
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
  // A list that ignored these would return the wrong records.
  "pagesize limit perpage size page offset cursor after before since until id email name q query filter sort",
].map((row) => row.split(" "));

function wordsOf(name: string): readonly string[] {
  return name.split(/[^a-zA-Z]+|(?<=[a-z])(?=[A-Z])/).map((word) => word.toLowerCase());
}

function isCostly(name: string, known: readonly string[]): boolean {
  const words = wordsOf(name);
  const fields = known.map(wordsOf);
  const rows = SYNONYMS.filter((row) => row.includes(words.join("")));
  if (fields.some((field) => rows.some((row) => row.includes(field.join("")) && !LABELS.has(field.join("")))))
    return true;
  if (LABELS.has(words.at(-1) ?? "")) return false;
  // Such as `hold_minutes` for `hold_seconds`.
  if (fields.some((field) => field[0] === words[0] && field.at(-1) !== "id")) return true;
  return words.some((word) => MONEY.has(word) || MONEY.has(word.replace(/(?<=x)es$|s$/, "")));
}

/** The unknown fields that the shop's own calls reject, because ignoring them would change money, pieces or the result. */
const COSTLY_NAMES: OlderService = {
  instead: { format: "the Accept header chooses between JSON and HTML" },
  rejects: isCostly,
};

/** By validated body or query: the fields in it that the call ignores. */
const IGNORED = new WeakMap<object, readonly string[]>();

/** Compiles a route's schemas. Unknown fields are logged and kept for `ignoredFields`, unless they are probable mistakes. */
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
    const validate = tolerantValidator(onIgnored, reject, COSTLY_NAMES)(part);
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

/** The fields of a validated request that its call doesn't read. Without a schema for a part, that is all of them. */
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
    const ignored = ignoredFields(request);
    if (ignored.length === 0) return;
    if (rejectsUnknownFields) {
      const errors = ignored
        .slice(0, 10)
        .map((field) => ({ field, expected: "absent", message: `${field} is not a field of this request` }));
      throw invalidFields(errors);
    }
    const escaped = ignored.map((name) =>
      name.replace(/[^\w.[\]-]/gu, (sign) => Buffer.from(sign).toString("hex").toUpperCase().replace(/../g, "%$&")),
    );
    reply.header("folio-ignored-fields", escaped.join(", ").slice(0, HEADER_LENGTH_MAX));
  });
}
