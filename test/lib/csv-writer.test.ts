import { parse } from "csv-parse/sync";
import fc from "fast-check";
import t from "tap";
import { csvField, unescapeFormulas } from "../../src/lib/csv-writer.js";

t.test("values are quoted according to RFC 4180", (t) => {
  t.equal(csvField("plain text"), "plain text");
  t.equal(csvField("a,b"), '"a,b"');
  t.equal(csvField('5" pipe'), '"5"" pipe"');
  t.equal(csvField("two\r\nlines"), '"two\r\nlines"');
  t.equal(csvField(" kept "), '" kept "');
  t.equal(csvField({ a: [1] }), '"{""a"":[1]}"');
  t.same([csvField(undefined), csvField(null), csvField("")], ["", "", ""]);
  t.end();
});

t.test("numbers are written as numbers, and text that looks like a formula is escaped", (t) => {
  t.same([csvField(-5), csvField(17), csvField(false)], ["-5", "17", "false"]);
  for (const text of ["=1+1", "+49 30 1234", "-5", "@SUM(A1)", "＝1+1"]) t.equal(csvField(text), `'${text}`);
  for (const text of ["\t=1", "\r=1", "\n=1"]) t.match(csvField(text), /^"'?[\t\r\n]'=1"$/);
  t.equal(csvField("order-4711"), "order-4711");
  t.equal(csvField("a=b"), "a=b");
  t.end();
});

t.test("CSV output prevents formula injection even in spreadsheets that use semicolons as separators", (t) => {
  t.equal(csvField("x;=1+1"), `"x;'=1+1"`);
  t.equal(csvField('x;"=1+1'), `"x;""'=1+1"`);
  t.equal(csvField("x; y"), '"x; y"');
  t.end();
});

t.test("CSV output replaces control characters", (t) => {
  t.equal(csvField("\u001b[31mred"), "?[31mred");
  t.end();
});

t.test("unescaping restores any text that had no apostrophe before a formula", (t) => {
  const texts = fc.string({ unit: fc.constantFrom(...'a=+-@＝;,"\t\r\n ', "'a"), minLength: 1 });
  const isChanged = (text: string) => unescapeFormulas(parse(csvField(text))[0]?.[0] ?? "") !== text;
  t.same(fc.sample(texts, { seed: 1, numRuns: 1000 }).filter(isChanged), []);
  t.end();
});
