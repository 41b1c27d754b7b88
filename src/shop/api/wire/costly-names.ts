import type { OlderService } from "../../../api/schema/unknown-fields.js";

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
export const COSTLY_NAMES: OlderService = {
  instead: { format: "the Accept header chooses between JSON and a page" },
  rejects: isCostly,
};
