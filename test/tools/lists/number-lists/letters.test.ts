import t from "tap";
import { defaultDefinition } from "../../../../src/sequence/definition/definition.js";
import { parseDefinition } from "../../../../src/tools/api-calls/format-history.js";
import type { Body } from "../../../../src/tools/api-calls/responses.js";
import { errorMessage, placed, summary } from "./placed.js";

const format = (template: string) => ({ ...defaultDefinition("X", 0), template });

t.test("rows without a digit are read, and mistyped ones are reported", async (t) => {
  const letters = format("X-{SEQ:AAA..ZZZ}");
  const list = await placed(letters, "Tag,Owner\nX-AAA,Ann\nX-AAB,Bo\nx-aac,Cy\nX-AAAD,Di\nTotal,\n");
  t.same(summary(list), ["X-AAA", "X-AAB"]);
  t.same(
    list.misfits.map(({ text }) => text),
    ["x-aac", "X-AAAD"],
  );
  t.same(summary(await placed(letters, "From,To\nX-AAZ,X-ABB\n")), ["X-AAZ", "X-ABA", "X-ABB"]);
});

t.test("a row that contains a counter's text is never left out silently", async (t) => {
  for (const [template, valid, mistyped] of [
    ["X-{SEQ:AAA..ZZZ}", "X-AAA", ["#X-AAB", "No. X-AAC", "X/AAD", "XAAE", "X AAF"]],
    ["{SITE}-{SEQ:AAA..ZZZ}", "HQ-AAA", ["HQ-AAB*", "HQ AAC"]],
    ["X-{SEQ:A..Z}", "X-A", ["X B"]],
  ] as const) {
    const list = await placed(format(template), ["Number", valid, ...mistyped, "NULL", "Total"].join("\n"));
    t.same([summary(list), list.misfits.map(({ text }) => text)], [[valid], mistyped], template);
  }
});

t.test("a word that fits the format but is far from the other numbers needs an answer", async (t) => {
  const [base36, file] = [format("{SEQ:00000..ZZZZZ}"), "Number\nAAAA9\nAAAAA\nTOTAL\nTOTAL\n"];
  t.match(await errorMessage(base36, file), /TOTAL fits .* --skip '?Number=TOTAL'?;.* --no-word-check/);
  t.same(summary(await placed(base36, file, { skip: ["Number=TOTAL"] })), ["AAAA9", "AAAAA"]);
  t.equal(summary(await placed(base36, file, { wordCheck: false })).at(-1), "TOTAL");
});

t.test("hexadecimal cells that a spreadsheet took for figures aren't guessed", async (t) => {
  const list = await placed(format("{SEQ:0000..FFFF}"), "Number\n12E3\n100\n12000\n1.20E+04\n");
  t.same(summary(list), ["12E3"]);
  t.match(list.misfits, Array(3).fill({ reason: /format the column as text/ }));
  const parts = { named: { number: "Kind" }, numberParts: ["No"] };
  t.same(summary(await placed(format("X-{SEQ:0000..FFFF}"), "Kind,No\nX,01DF\nX,100\n", parts)), ["X-01DF"]);
});

t.test("a column of counters can't hold a counter's text", async (t) => {
  const list = await placed(format("X-{SEQ:0000..FFFF}"), "Counter\n10\n0010\n70000\nFFFF\n");
  t.same(summary(list), ["X-000A"]);
  t.match(list.misfits, [{ reason: /text of counter 16/ }, { reason: /only has texts for/ }, { text: "FFFF" }]);
});

t.test("a token of a later version asks for an upgrade", async (t) => {
  const config = { version: 1, format_template: "{SEQ:roman}" } as Body<"getDefinition">;
  t.throws(() => parseDefinition("X", config), /upgrade the CLI/);
});

t.test("row ids that fit a hexadecimal counter don't win over a column with its texts", async (t) => {
  const hex = format("{SEQ:0000..FFFF}");
  for (const file of ["ID,Item\n1001,100A", "ID,Tag\n1001,100A", "ID,Tag\n1001,0012", "Row,Key,Item\n1001,2001,100A"]) {
    for (const example of ["0001", "A000"])
      t.match(await errorMessage(hex, file, { example }), /could contain the numbers: .* and (Item|Tag) \(/, file);
  }
  t.match(await errorMessage(hex, "ID,Tag\n1,100A"), /could contain the numbers/);
  t.same(summary(await placed(hex, "ID,Tag\n1001,100A", { named: { number: "Tag" } })), ["100A"]);
  t.same(summary(await placed(hex, "Number,Item\n100A,BEEF")), ["100A"]);
  t.same(summary(await placed(hex, "Invoice no,Item\n1001,100A")), ["1001"]);
});

t.test("a counter that is a word needs an answer only if it is far above those with digits", async (t) => {
  const error = (counters: string) =>
    errorMessage(format("AST-{SEQ:0000..ZZZZ}"), `Number${counters.replace(/ ?(\w+)/g, "\nAST-$1")}`);
  for (const stray of ["0001 0014 TEST", "0001 TEST TESU"]) t.match(await error(stray), /--skip '?Number=AST-TEST/);
  for (const sound of ["0001 TES9 TEST", "0001 TEST Z001", "ABCD TEST", "0001 T3ST"]) t.equal(await error(sound), "");
});
