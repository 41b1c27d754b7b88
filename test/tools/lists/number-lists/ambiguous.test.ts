import t from "tap";
import { defaultDefinition } from "../../../../src/sequence/definition/definition.js";
import { planImport } from "../../../../src/tools/lists/importing/plan.js";
import { sourceLines } from "../../../../src/tools/lists/importing/preview.js";
import { ListQuestion, withAnswer } from "../../../../src/tools/lists/number-lists/question.js";
import { type ReadOptions, readListFiles } from "../../../../src/tools/lists/read-files.js";

// A number list is a previous system's export. If Folio can't tell what a column means, it throws a ListQuestion with
// choices. `read` answers these as a user would, and returns the questions and the numbers that would be imported.

const DIGITS = "{SEQ}";
const LETTERED = "{PREFIX}-{SEQ}";
const UUIDS = ["3f2b8c1e-5d4a-4f6b-9c7d-1a2b3c4d5e6f", "9e8d7c6b-5a4f-4e3d-8c2b-0f1e2d3c4b5a"];

/**
 * @param rows separated by " / "
 * @param picks the start of the label to choose, for each question
 * @param usesDocuments whether the sequence's callers send document ids with their draws
 */
async function read(template: string, rows: string, picks: readonly string[] = [], usesDocuments = false) {
  const definition = { ...defaultDefinition("R", 0), template };
  const files = [{ name: "list.csv", bytes: Buffer.from(rows.replaceAll(" / ", "\n")) }];
  const asked: string[] = [];
  for (let options: ReadOptions = {}; ; ) {
    try {
      const list = await readListFiles(files, { formats: [definition], timeZone: "UTC", usesDocuments }, options);
      const { series } = planImport(definition, list, { hasDocumentIds: false });
      const numbers = series.flatMap((one) => one.numbers);
      const cells = numbers.map((one) => [one.fullNumber, one.documentRef, one.documentDate].filter(Boolean).join(" "));
      return { asked, numbers: cells.join(", "), preview: sourceLines(list).join("\n") };
    } catch (error) {
      if (!(error instanceof ListQuestion)) throw error;
      const choice = error.question.choices.find(({ label }) => label.startsWith(picks[asked.length] ?? "\n"));
      if (choice === undefined) throw new Error(`unexpected question for ${rows}: ${error.message}`);
      asked.push(error.question.text);
      options = withAnswer(options, choice.answer);
    }
  }
}

t.test("a number column is detected despite a misleading header or a symbol before the digits", async (t) => {
  for (const rows of [
    ...["No. ", "No.", "#", "Nr. ", "№", "N° ", "Invoice no. "].map((sign) => `Doc,Job / ${sign}71,30 / ${sign}72,31`),
    "Tax Doc,Job / 71,30 / 72,31",
    "Tax Doc,No. / 71,1 / 72,2",
    "Total,Job / 71,30 / 72,31",
    "Customer no.,Job / 71,30 / 72,31",
  ]) {
    const { asked, numbers } = await read(DIGITS, rows, [rows.slice(0, 3)]);
    t.strictSame({ asked, numbers }, { asked: ["Which column contains the numbers?"], numbers: "71, 72" }, rows);
  }
  for (const rows of ["Doc,Job / RE-71,30 / RE-72,31", "Paper,Job / Rg 71,30 / Rg 72,31"]) {
    await t.rejects(read(DIGITS, rows), /several columns could contain the numbers/, rows);
  }
  await t.rejects(read(LETTERED, "Own,Job / #R-71,R-30 / #R-72,R-31"), /several columns/);
});

t.test("a list with one plausible column of numbers is read without prompting the user", async (t) => {
  for (const rows of [
    "Number,Net amount (EUR),Qty / 71,300,1 / 72,310,2",
    "Job,Amount / 71,30.00 / 72,31.50",
    "Doc / No. 71 / No. 72",
    "Invoice no.,Tax Doc / 71,30 / 72,31",
  ]) {
    t.equal((await read(DIGITS, rows)).numbers, "71, 72", rows);
  }
  t.equal((await read(DIGITS, "Number,Document / 71,a-1 / 72,a-2")).numbers, "71 a-1, 72 a-2");
});

t.test("one unusual id doesn't prevent a column from being detected as the document column", async (t) => {
  for (const name of ["Document", "Vorgang"]) {
    const { numbers } = await read(LETTERED, `Invoice,${name} / R-1,A7KQ2ZP0XM / R-2,WJKNUQAFIS`);
    t.equal(numbers, "R-1 A7KQ2ZP0XM, R-2 WJKNUQAFIS", name);
  }
  for (const [name, first, second] of [
    ["Document", "order 17", "order 18"],
    ["Document", "alpha", "beta"],
    ["Vorgang", "WJKNUQAFIS", "QPZMXNCBVA"],
    ["Vorgang", "a-17", "see mail"],
    ["Vorgang", "_x7Kp+Q2w=", "-9LmZ3aa4="],
  ] as const) {
    const { asked, numbers } = await read(LETTERED, `Invoice,${name} / R-1,${first} / R-2,${second}`, [name]);
    const expected = { asked: ["Which column contains the documents?"], numbers: `R-1 ${first}, R-2 ${second}` };
    t.strictSame({ asked, numbers }, expected, first);
  }
  t.equal(
    (await read(LETTERED, "Invoice,Who / R-1,Smith / R-2,Jones")).numbers,
    "R-1, R-2",
    "a column of names isn't taken for document ids",
  );
});

t.test("a column isn't taken for the document ids just because it is the only one with UUIDs", async (t) => {
  for (const [name, ...ids] of [
    ["invoice_id", "WJKNUQAFIS", "A7KQ2ZP0XM"],
    ["id", "alpha", "beta"],
    ["id", "17", "18"],
    ["payment_id", "pi_17", "pi_18"],
  ] as const) {
    for (const customer of ["c", "payer", "customer_id"]) {
      // The first column has the real document ids. The UUIDs in the last one identify customers.
      const rows = `${name},number,${customer} / ${ids[0]},R-1,${UUIDS[0]} / ${ids[1]},R-2,${UUIDS[1]}`;
      t.equal((await read(LETTERED, rows, [name], true)).numbers, `R-1 ${ids[0]}, R-2 ${ids[1]}`, rows);
      // Now the sequence's draws carry no document ids, and the user picks "None" if asked. The numbers are imported
      // without documents, and the preview only suggests the two columns.
      const { numbers, preview } = await read(LETTERED, rows, ["None"]);
      t.equal(numbers, "R-1, R-2", `${rows}: no document column is read if no draw has a document`);
      if (customer !== "c") t.match(preview, new RegExp(`use --document-column to select ${name}, ${customer}`));
    }
  }
});

t.test("ambiguous dates with two-digit years trigger a prompt that lists every interpretation", async (t) => {
  const dated = (first: string, second: string) => `Invoice,Date / R-1,${first} / R-2,${second}`;
  for (const [day, next] of [
    ["2025-12-01", "2026-01-01"],
    ["2025-01-12", "2026-01-01"],
    ["2001-12-25", "2001-01-26"],
  ] as const) {
    t.equal((await read(LETTERED, dated("01-12-25", "01-01-26"), [day])).numbers, `R-1 ${day}, R-2 ${next}`);
  }
  for (const mark of "-/.") {
    const rows = dated(["25", "12", "01"].join(mark), ["25", "12", "02"].join(mark));
    t.equal((await read(LETTERED, rows, ["2025"])).numbers, "R-1 2025-12-01, R-2 2025-12-02", mark);
  }
  t.equal((await read(LETTERED, dated("15.03.25", "16.03.25"))).numbers, "R-1 2025-03-15, R-2 2025-03-16");
  t.equal((await read(LETTERED, dated("99-12-01", "99-12-02"))).numbers, "R-1 1999-12-01, R-2 1999-12-02");
});

t.test("the import preview flags columns that may contain dates or numbers from another series", async (t) => {
  for (const cells of [
    ["45658", "45659", "45660"],
    ["1735689600", "1735776000", "1735862400"],
    ["2025-01-01", "open", "open"],
  ]) {
    const rows = `Invoice,Kelt / ${cells.map((cell, index) => `R-${index + 1},${cell}`).join(" / ")}`;
    t.match((await read(LETTERED, rows)).preview, "dates: no column; use --date-column to select Kelt", rows);
  }
  const series = (a: string, b: string) => `Invoice no.,Book / 1,${a} / 2,${a} / 501,${b} / 502,${b}`;
  t.equal((await read(DIGITS, series("a", "b"), ["Book is a"])).numbers, "1, 2");
  t.equal((await read(DIGITS, series("A1", "B1"), ["Book is B1"])).numbers, "501, 502");
  t.equal((await read(DIGITS, series("north", "south"), ["Book is north"])).numbers, "1, 2");
  const near = "Invoice no.,Book / 1,north / 2,north / 11,south / 12,south";
  t.match((await read(DIGITS, near)).preview, /column Book .*north, south.*--only Book=north/);
  t.notMatch((await read(DIGITS, "Invoice no.,Book / 1,north / 2,south / 3,north / 4,south")).preview, "--only");
});

t.test("email addresses only become document ids if the user says so", async (t) => {
  const asked = ["Should the email addresses in Reference become document ids? The audit trail keeps them for good."];
  const rows = "No,Reference / R-1,a-1 / R-2,Ann <ann@example.com>";
  t.has(await read(LETTERED, rows, ["None"]), { asked, numbers: "R-1, R-2" });
  t.has(await read(LETTERED, rows, ["Reference"]), { asked, numbers: "R-1 a-1, R-2 Ann <ann@example.com>" });
  await t.rejects(read(LETTERED, rows), /email addresses, such as .*--document-column Reference.*--no-documents/);
  t.has(await read(LETTERED, "No,Reference / R-1,order@17.5"), { asked: [], numbers: "R-1 order@17.5" });
  t.has(await read(LETTERED, "No,document_ref / R-1,7@shop.example"), { asked: [], numbers: "R-1 7@shop.example" });
});
