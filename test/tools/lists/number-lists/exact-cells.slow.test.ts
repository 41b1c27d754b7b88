import { deepStrictEqual as deepEqual, match } from "node:assert/strict";
import fc from "fast-check";
import t from "tap";
import { readProductList } from "../../../../src/shop/lists/product-list.js";
import { DN, errorMessage, INV, placed, summary } from "./placed.js";
import { type Value, workbook } from "./workbook.js";

/**
 * One cell value, as each file format stores it. `text` is what the reader must return. It is undefined for a value
 * that the reader must reject: a nested value in JSON, or a formula without a result in a workbook. The CSV form of
 * such a value is ordinary text, and is still accepted.
 */
interface Written {
  readonly text: string | undefined;
  readonly csv: string;
  readonly json: string;
  readonly xlsx: Value;
}

/** A numeric workbook cell whose XML contains exactly this text. */
const numericCell = (stored: string): Value => ({ xml: ["", `<v>${stored}</v>`] });
const quoted = (text: string) => `"${text.replaceAll('"', '""')}"`;

const digits = fc.stringMatching(/^-?[1-9][0-9]{0,24}$/, { size: "max" });
const pieces = [
  '"',
  "\\",
  ":",
  ",",
  ";",
  "é",
  "😀",
  "<&",
  "007",
  "1e3",
  "_x0041_",
  ":9007199254740993001",
  "{}",
  "null",
];
const values = fc.oneof(
  fc.array(fc.constantFrom(...pieces), { minLength: 1, maxLength: 4 }).map((parts): Written => {
    const text = parts.join("");
    return { text, csv: text, json: JSON.stringify(text), xlsx: text };
  }),
  fc
    .tuple(digits, fc.constantFrom("", ".0", ".000"))
    .map(([text, zeros]): Written => ({ text, csv: text, json: text + zeros, xlsx: numericCell(text + zeros) })),
  fc.stringMatching(/^[1-9][0-9]{0,7}\.[0-9]{0,6}[1-9]$/).map((text): Written => {
    return { text, csv: text, json: text, xlsx: numericCell(Number(text).toPrecision(17)) };
  }),
  fc.tuple(digits, fc.constantFrom("$oid", "$numberLong", "$numberDecimal")).map(([text, name]): Written => {
    return { text, csv: text, json: JSON.stringify({ [name]: text }), xlsx: { formula: "A1", value: text } };
  }),
  fc
    .constantFrom("{}", "[]", '["o-1"]', '{"id":"o-1"}', '{"NULL":true}', '{"$oid":"a","b":1}', '{"$oid":{"b":1}}')
    .map((json): Written => ({ text: undefined, csv: json, json, xlsx: { formula: 'A1&"x"' } })),
);

/**
 * Writes the same table as CSV, NDJSON, JSON and two kinds of workbook. Each row has a key, a value in a column that
 * the import reads, and a value in a column that it ignores.
 */
function files(names: readonly [string, string], rows: readonly (readonly [Written, Written])[]) {
  const header = [...names, "Customer"];
  const key = (index: number) => `INV2025-000${index + 1}`;
  const lines = rows.map((row, index) => [key(index), ...row.map(({ csv }) => quoted(csv))].join(","));
  const objects = rows.map(
    ([used, other], index) => `{"${names[0]}":"${key(index)}","${names[1]}": ${used.json},"Customer":${other.json}}`,
  );
  const sheet = [header, ...rows.map((row, index) => [key(index), ...row.map(({ xlsx }) => xlsx)])];
  return [
    { file: [header, ...lines].join("\n"), firstLine: 2, isText: true },
    { file: objects.join("\n"), firstLine: 1 },
    { file: `[${objects.join(",\n")}]`, firstLine: 1 },
    { file: workbook({ sheet }), firstLine: 2 },
    { file: workbook({ sheet }, { program: "LibreOffice" }), firstLine: 2 },
  ];
}

const LISTS = [
  {
    what: "a list of numbers",
    names: ["Number", "Order"] as const,
    read: async (file: string | Buffer) =>
      (await placed(INV, file, { named: { number: "Number", document: "Order" }, dates: false })).numbers.map(
        ({ documentRef }) => documentRef,
      ),
  },
  {
    what: "a list of products",
    names: ["sku", "name"] as const,
    read: async (file: string | Buffer) => {
      const { rows, faults } = await readProductList(Buffer.from(file));
      const [fault] = faults;
      return fault === undefined ? rows.map(({ product }) => product.name) : `line ${fault.line}: ${fault.detail}`;
    },
  },
];

for (const { what, names, read } of LISTS) {
  t.test(`in ${what}, a value in CSV, JSON or xlsx is read exactly, or refused with its row and column`, async (t) => {
    const counts = { exact: 0, refused: 0 };
    const table = fc.array(fc.tuple(values, values), { minLength: 1, maxLength: 3 });
    const property = fc.asyncProperty(table, async (rows) => {
      for (const { file, firstLine, isText } of files(names, rows)) {
        const expected = rows.map(([{ text, csv }]) => (isText ? csv : text));
        const found = await read(file).catch((error: Error) => error.message);
        const unreadable = expected.indexOf(undefined);
        if (unreadable === -1) deepEqual(found, expected);
        else match(String(found), new RegExp(`^line ${firstLine + unreadable}: column ${names[1]}: `));
        counts[unreadable === -1 ? "exact" : "refused"] += 1;
      }
    });
    await fc.assert(property, { numRuns: 100, seed: 1 });
    t.ok(counts.exact > 100 && counts.refused > 40, JSON.stringify(counts));
  });
}

const ndjson = (...rows: object[]) => rows.map((row) => JSON.stringify(row)).join("\n");

t.test("MongoDB's wrappers are read as their values", async (t) => {
  // The same instant in the three notations of MongoDB's Extended JSON.
  const dates = ["2025-03-04T10:00:00Z", { $numberLong: "1741082400000" }, 1741082400000];
  for (const $date of dates) {
    const file = ndjson({ _id: { $oid: "65f1" }, counter: { $numberLong: "7" }, date: { $date } });
    const { numbers } = await placed(INV, file, { named: { document: "_id" } });
    t.match(numbers, [{ fullNumber: "INV2025-0007", documentRef: "65f1", documentDate: "2025-03-04" }]);
  }
});

t.test("a nested value is an error in every column that is used, and in no other", async (t) => {
  const row = { counter: 1, date: "2025-03-04", site: "SIN", type: "a", status: "paid", order: "o-1", to: 1 };
  const options = { scopeFields: ["site"], skip: ["status=draft"], named: { counter: "counter", last: "to" } } as const;
  const file = (name: string, more = {}) =>
    ndjson(row, { ...row, counter: 2, to: 2, order: "o-2", ...more, [name]: { a: "b".repeat(300) } });
  for (const name of ["counter", "site", "status", "order", "to"]) {
    t.match(await errorMessage(DN, file(name), options), new RegExp(`^line 2: column ${name}: .* nested value`));
  }
  for (const name of ["type", "address", "constructor"]) {
    t.same(summary(await placed(DN, file(name), options)), ["DN-SIN-2025-0001 o-1", "DN-SIN-2025-0002 o-2"], name);
  }
  t.equal(await errorMessage(DN, file("order", { status: "draft" }), options), "", "nor in a row that is left out");
});

t.test("a nested date is reported like any other unreadable date", async (t) => {
  const file = ndjson({ no: "INV2025-0001", date: "2025-03-04" }, { no: "INV2025-0002", date: { $date: null } });
  t.match((await placed(INV, file, { isComparison: true })).notes, [/unreadable dates .* lines 2$/]);
});

t.test("a workbook's long number gets a warning if a spreadsheet may have rounded it", async (t) => {
  const ids = [numericCell("1234567890123456"), numericCell("1234567890123450"), "1234567890123460"];
  const rows = ids.map((id, index) => [`INV2025-000${index + 1}`, id, numericCell("9876543210987650")]);
  const list = await placed(INV, workbook({ sheet: [["Number", "document_ref", "Total"], ...rows] }));
  t.same(summary(list), [
    "INV2025-0001 1234567890123456",
    "INV2025-0002 1234567890123450",
    "INV2025-0003 1234567890123460",
  ]);
  t.match(list.notes, [/^Warning: .* column document_ref to 15 digits: lines 3\. /]);
  const { warnings } = await readProductList(workbook({ sheet: [["sku"], ...ids.map((id) => [id])] }));
  t.match(warnings, [/column sku to 15 digits: lines 3\. /]);
});

t.test("a long number in E notation isn't padded with zeros in place of its lost digits", async (t) => {
  const read = async (file: string | Buffer) => (await placed(INV, file)).numbers[0]?.documentRef;
  const inJson = (id: string) => read(`{"no":"INV2025-0001","document_ref":${id}}`);
  t.equal(await inJson("1.2857e18"), "1.2857E+18");
  t.equal(await inJson("9.007199254740993e15"), "9.007199254740993E+15");
  t.equal(await inJson("1.5e3"), "1500");
  for (const stored of ["1.2345678901234501E+18", "1.23456789012345E+018"]) {
    const sheet = [
      ["no", "document_ref"],
      ["INV2025-0001", numericCell(stored)],
    ];
    t.equal(await read(workbook({ sheet })), "1.23456789012345E+18");
  }
});

t.test("a formula's empty result is empty, but a missing result or text is an error", async (t) => {
  const file = (...xml: [string, string]) =>
    workbook({
      sheet: [
        ["Number", "document_ref"],
        ["INV2025-0001", { xml }],
        ["Total", { formula: "SUM(B2:B2)" }],
      ],
    });
  t.same(summary(await placed(INV, file('t="str"', '<f>IF(1,"","x")</f><v></v>'))), ["INV2025-0001"]);
  for (const content of ["<f>A1</f><v/>", '<f t="shared" si="0"/>']) {
    t.match(await errorMessage(INV, file("", content)), /^line 2: column document_ref: .* formula without a result/);
  }
  t.match(await errorMessage(INV, file('t="s"', "<v>7</v>")), /corrupt \(the shared string 7 is missing\)/);
});

t.test("a workbook's error cell is an error in a column that is used, and in no other", async (t) => {
  const file = (name: string, content: string) =>
    workbook({
      sheet: [
        ["Number", name],
        ["INV2025-0001", { xml: ['t="e"', content] }],
      ],
    });
  for (const content of ["<v>#N/A</v>", "<f>Gone!A1</f><v>#REF!</v>"]) {
    const message = await errorMessage(INV, file("document_ref", content));
    t.match(message, /^line 2: column document_ref: #\S+ is a spreadsheet error/);
    t.same(summary(await placed(INV, file("Total", content))), ["INV2025-0001"]);
  }
});
