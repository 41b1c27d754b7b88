// biome-ignore-all lint/suspicious/noTemplateCurlyInString: unevaluated templates are the subject
import { createCipheriv, createHash } from "node:crypto";
import t from "tap";
import { isMissingId, type SuspiciousId, suspiciousId } from "../../src/sequence/suspicious-ids.js";

/**
 * The nil UUID. Like the other examples, it suggests a bug in the caller that gives different documents the same id.
 */
const ZERO = "00000000-0000-0000-0000-000000000000";
const EXAMPLES: Record<SuspiciousId, readonly string[]> = {
  // biome-ignore format: several to a line
  expression: [
    "{{ $json.id }}", "${id}", "#{id}", "{row.id}", "{0}", "{}", "<%= id %>", "$(uuidgen)", "$id", "%ID%", "%s",
    "[object Object]", "<function uuid4 at 0x7f3a>", "System.Object[]", "<invoice id>", "{!Invoice.Id}",
    "System.Byte[]", "System.String[]", "[B@1b6d3586", "[Ljava.lang.String;@4554617c", "Array", "Resource id #5",
  ],
  // biome-ignore format: several to a line
  no_value: [
    "undefined", "NULL", "None", "NaN", "nan", "#N/A", "#REF!", "#NAME?", "(null)", "<nil>", "<no value>",
    ZERO, `{${ZERO}}`, ZERO.replaceAll("-", ""),
  ],
  bare_prefix: ["invoice-", "INV_", "creditNote:", "credit-1-", "INV/2026/", "Order # ", "счёт-", "-"],
  rounded: ["1.28570E+18", "1,2857E+18", "1e+21", "1.2857E18"],
};

t.test("each kind of suspicious id is recognised, alone and after a prefix", async (t) => {
  for (const [kind, ids] of Object.entries(EXAMPLES)) {
    const missed = ids.flatMap((id) => [id, ` invoice-${id} `]).filter((id) => suspiciousId(id) !== kind);
    t.same(missed, [], kind);
  }
});

t.test("0 is suspicious only as the whole id", async (t) => {
  t.equal(suspiciousId("0"), "no_value");
  t.same(["10", "01", "order-17-0"].filter(suspiciousId), []);
});

t.test("ordinary ids are not suspicious", async (t) => {
  // biome-ignore format: several to a line
  const ids = [
    "", "7", "#1001", "nullable-1", "Hernan", "order-17-NA", "4711-2026-12-18T06:05:24.749Z", "1e18", "a%20b%20c",
    "gid://shopify/Order/450789469", "https://erp.example/invoices/17/", "<a1@mail.example>", '{"id":17}',
    "00000001-0000-0000-0000-000000000000", "9007199254740993001", "Array-17", "SolarArray",
  ];
  t.same(ids.filter(suspiciousId), []);
});

t.test("random ids in the usual encodings are not suspicious", async (t) => {
  const ids = Array.from({ length: 10_000 }, (_, seed) => {
    const bytes = createHash("sha256").update(String(seed)).digest();
    const hex = bytes.toString("hex", 0, 16);
    const uuid = hex.replace(/^(.{8})(.{4})(.{4})(.{4})/, "$1-$2-$3-$4-");
    const short = [hex.slice(0, 8), bytes.toString("base64url").slice(0, 21), bytes.toString("base64", 0, 18)];
    return [hex, `{${hex}}`, uuid, `{${uuid.toUpperCase()}}`, `invoice-${uuid}`, ...short];
  });
  t.same(ids.flat().filter(suspiciousId), []);
});

t.test("at most ten in 10 million random ids of 10 characters are placeholders", async (t) => {
  // Nanoids and base64url ids have the same 64 characters. A cipher with a fixed key is a fast seeded source of them.
  const random = createCipheriv("aes-128-ctr", Buffer.alloc(16, "seed"), Buffer.alloc(16));
  const rejected: string[] = [];
  let tried = 0;
  while (tried < 10_000_000) {
    const text = random.update(Buffer.alloc(750_000)).toString("base64url");
    for (let start = 0; start < text.length; start += 10, tried++) {
      const id = text.slice(start, start + 10);
      if (isMissingId(id, "INV")) rejected.push(id);
    }
  }
  t.ok(rejected.length <= 10, `${rejected.length} are rejected: ${rejected.slice(0, 20).join(" ")}`);
});
