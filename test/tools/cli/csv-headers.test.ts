import t from "tap";
import { AUDIT_FIELDS } from "../../../src/sequence/audit-trail.js";
import { snakeCase } from "../../../src/sequence/text.js";
import { AUDIT_COLUMNS } from "../../../src/server/api/audit/export-columns.js";
import { PUBLIC_NAMES } from "../../../src/server/api/schema/setting-names.js";
import { PRODUCT_FIELDS } from "../../../src/shop/domain/inventory/product-fields.js";
import { DEFINITIONS, EXPORT, PRODUCTS, RECORD } from "./harness/csv-headers.js";

t.test("every audit field, setting and product field has a column", async (t) => {
  const missing = (names: readonly string[], header: string) =>
    names.filter((name) => !header.split(",").includes(name));
  const fields = Object.keys(AUDIT_FIELDS).map(snakeCase);
  t.strictSame(
    missing(fields, `prefix,${EXPORT}`).sort(),
    ["filled", "remaining"],
    "only these two fields are omitted on purpose",
  );
  t.equal(AUDIT_COLUMNS.join(), `time,kind,prefix,${RECORD}`);
  const settings = Object.values(PUBLIC_NAMES).map(({ rest }) => rest);
  t.strictSame(missing(settings, DEFINITIONS), []);
  const productFields = PRODUCT_FIELDS.map(({ name }) => name);
  t.strictSame(missing(productFields, PRODUCTS), []);
});
