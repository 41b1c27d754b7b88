import t, { type Test } from "tap";
import { workbook } from "../../lists/number-lists/workbook.js";
import { importFixture, WRITE } from "../harness/import-fixture.js";

const DAY = "2026-11-05";
const uuid = (index: number) => `0b9c6f1e-7a52-4d3b-9e41-5c8f2a7d6b${10 + index}`;

/** Starts a node, and draws, … for these document ids. */
async function drawnFor(t: Test, ids: readonly string[], settings: object = {}) {
  const fixture = await importFixture(t);
  await fixture.define("A", "{PREFIX}-{SEQ}", settings);
  for (const id of ids) await fixture.post("next", { prefix: "A", document_ref: id, document_date: DAY });
  const list = (...lines: string[]) => fixture.file(lines.join("\n"));
  return { ...fixture, list, reconcile: (...lines: string[]) => fixture.run("reconcile", "A", list(...lines)) };
}

t.test("reconcile finds a number used by two documents, whatever the id column is called", async (t) => {
  const ids = Array.from({ length: 20 }, (_, index) => uuid(index));
  const { reconcile, run, list, file } = await drawnFor(t, ids);
  const rows = ids.map((id, index) => `A-${index + 1},${DAY},bank-${index},${id}`);
  // A second document with the number A-20, as if an invoice had been copied together with its number.
  const clone = `A-20,${DAY},bank-19,${uuid(20)}`;
  const twice = {
    code: 4,
    stdout: /issued: 1 listed for several documents\.(?: Not compared: column Reference .*)?\n$/,
  };
  for (const name of ["id", "uuid", "invoice_id", "Customer", ""]) {
    const header = `Number,Date,Reference,${name}`;
    t.match(await reconcile(header, ...rows), { code: 0, stdout: `documents: column ${name || 4} (${uuid(0)}` }, name);
    t.match(await reconcile(header, ...rows, clone), twice, name);
  }
  t.match(await run("reconcile", "A", list("Number,Date,Bank,id", ...rows, clone), "--no-documents"), { code: 0 });
  const cells = (...lines: string[]) => lines.map((line) => line.split(","));
  const sheets = {
    Jan: cells("Number,Date,Bank,id", ...rows.slice(0, 10)),
    Feb: cells("Number,Date,Bank,guid", ...rows.slice(10), clone).map((row) => row.toReversed()),
  };
  t.match(await run("reconcile", "A", file(workbook(sheets))), twice, "each sheet has its own column");
});

t.test("row numbers aren't mistaken for ids that count from 1", async (t) => {
  const { reconcile } = await drawnFor(t, ["1", "2", "3"]);
  const rows = ["1,A-1", "2,A-2", "3,A-3", "4,A-3"];
  for (const name of ["Row", "#", "Pos"]) t.match(await reconcile(`${name},Invoice`, ...rows), { code: 0 }, name);
  t.match(await reconcile("id,Invoice", ...rows), { code: 4 });
});

t.test("if a confirmed number's date differs, reconcile warns that its id may have been reused", async (t) => {
  const { reconcile, run } = await drawnFor(t, ["6", "7"]);
  const rows = ["Number,Date,document_ref", "A-1,2026-11-06,6", "A-2,2026-11-06,7"];
  t.notMatch((await reconcile(...rows)).stdout, /reused/);
  t.match(await run("confirm", "A", "A-2"), { code: 0 });
  const { stdout } = await reconcile(...rows);
  t.match(stdout, /Warning: A-2 was confirmed .* reused an id.*folio correct-date A A-2/s);
  t.notMatch(stdout, /all at once/);
});

t.test("a long id keeps its digits in JSON, NDJSON and a workbook", async (t) => {
  const { run, file, post } = await drawnFor(t, []);
  const row = (counter: number) => `{"full_number":"A-${counter}","document_ref":900719925474099300${counter}}`;
  const sheet = [
    ["full_number", "document_ref"],
    ["A-3", 9007199254740993003n],
  ];
  for (const [index, content] of [row(1), `[${row(2)}]`, workbook({ sheet })].entries()) {
    t.match(await run("import", "A", file(content), ...WRITE), { code: 0 });
    const { body } = await post("next", { prefix: "A", document_ref: `900719925474099300${index + 1}` });
    t.match(body, { counter: index + 1 });
  }
});

t.test("an id that an earlier import rounded is reported, and doesn't block the rest of the list", async (t) => {
  const { run, list, imported, reconcile } = await drawnFor(t, []);
  const rows = (...ids: string[]) => ["Number,document_ref", ...ids.map((id, index) => `A-${index + 1},${id}`)];
  await run("import", "A", list(...rows("9007199254740993000", "9007199254740993000", "1.28570E+18")), ...WRITE);
  const exact = rows("9007199254740993001", "9007199254740993002", "1285701234567890123", "9007199254740993004");
  const rerun = await run("import", "A", list(...exact), ...WRITE);
  t.match(rerun, { code: 0, stdout: /A-1 was imported with the rounded id 9007199254740993000.*A-2 was.*A-3 was/s });
  t.match((await imported("A")).at(-1), /^A-4 .*9007199254740993004$/);
  t.match(await reconcile(...exact), { code: 4, stdout: /issued: 3 with a rounded id\.\n$/ });
  t.match(await run("import", "A", list(...rows("9007199254740999001"))), { code: 4 }, "another id is still rejected");
});

for (const spell of [(id: string) => id.replaceAll("-", ""), (id: string) => `{${id.toUpperCase()}}`]) {
  t.test(`the preview and reconcile warn about UUIDs written like ${spell(uuid(0))}`, async (t) => {
    const { run, list, reconcile } = await drawnFor(t, []);
    const rows = (write: typeof spell) => [1, 2, 3].map((counter) => `A-${counter},${write(uuid(counter))}`);
    const header = "Number,document_ref";
    t.notMatch((await run("import", "A", list(header, ...rows(String)))).stdout, /Warning/);
    t.match(
      (await run("import", "A", list(header, ...rows(spell)), ...WRITE)).stdout,
      /must use exactly this spelling/,
    );
    const compared = await reconcile(header, ...rows(String));
    t.match(compared, { code: 4, stdout: /Warning: 3 numbers with a UUID that is spelt differently/ });
    t.notMatch(compared.stdout, /different document|FINDING/);
    t.match(await reconcile("Number,id", ...rows(String)), { code: 0, stdout: /Warning: 3 numbers/ });
    t.match(await reconcile("Number,id", ...rows(String), `A-3,${uuid(4)}`), { code: 4 }, "a clone is still found");
  });
}

t.test("the preview names the columns of each sheet and section, with examples from the chosen rows", async (t) => {
  const { run, runPlain, file, list } = await drawnFor(t, []);
  const cells = (...lines: string[]) => lines.map((line) => line.split(","));
  const path = file(
    workbook({
      Jan: cells("Number,Kind", "A-1,draft", "A-2,final"),
      Feb: cells("Number,Kind,NIF", "A-3,draft,B12345678", "A-4,final,B87654321"),
    }),
  );
  const { stdout } = await run("import", "A", path, "--only", "Kind=final");
  t.strictSame(stdout.match(/^.*(?:numbers|documents): .*column.*$/gm), [
    "Jan: numbers: column Number (A-2)",
    "Jan: documents: no column",
    "Feb: numbers: column Number (A-4)",
    "Feb: documents: column NIF (B87654321)",
  ]);
  t.match(stdout, /Pass --no-documents/);
  t.match(JSON.parse((await runPlain("import", "A", path, "-o", "json")).stdout).sources, [
    { sheet: "Jan" },
    { sheet: "Feb", columns: { document: "NIF" } },
  ]);
  const pasted = list("Number,Order", "A-1,o-1", "Number,Reference", "A-2,r-2");
  t.match((await run("import", "A", pasted)).stdout, "column Order continues as Reference (line 3)");
  t.match((await run("import", "A", list("full_number,count", "A-1,3"))).stdout, "numbers per row: column count");
});

t.test("the preview warns before an import changes dates, and suspects the time zone", async (t) => {
  const { run, runPlain, list } = await drawnFor(t, ["o-1"], { time_zone: "Europe/Berlin" });
  const dated = (date: string) => list("Number,Date,Order", `A-1,${date},o-1`);
  const warning = /Warning: this import changes the date of 1 number .* by one day.*Europe\/Berlin/;
  t.match((await run("import", "A", dated("2026-11-04"))).stdout, warning);
  t.match((await runPlain("import", "A", dated("2026-11-04"), "-o", "csv")).stderr, warning);
  t.match((await run("import", "A", dated("2026-11-01"))).stdout, /already has\. If Folio's dates are right/);
  t.notMatch((await run("import", "A", dated("2026-11-04T23:30:00Z"))).stdout, /Warning/);
});

t.test("the preview warns once about each kind of suspicious id, and still imports them", async (t) => {
  const { run, list } = await drawnFor(t, []);
  const ids = ["{{ $json.id }}", "None", "#N/A", "invoice-", "1.28570E+18", "o-1"];
  const path = list("Number,document_ref", ...ids.map((id, index) => `A-${index + 1},${id}`));
  const { code, stdout } = await run("import", "A", path, ...WRITE);
  t.equal(code, 0);
  t.match(stdout.match(/^Warning.*/gm), [/A-1 .*expression/, /A-2 .*2 such ids/, /A-4 .*prefix/, /A-5 .*rounded/]);
});

t.test("reconcile compares the documents that reserved numbers were confirmed for", async (t) => {
  const { reconcile, post } = await drawnFor(t, []);
  const { body } = await post("reservations", { prefix: "A", count: 3, ttl_seconds: 900 });
  const path = `reservations/${body["reservation_id"]}/confirm`;
  t.match(await post(path, { counter: 2, document_ref: "o-1" }), { status: 200 });
  t.match(await post(path, { document_ref: "o-2" }), { status: 200 });
  const rows = ["Number,id", "A-1,o-2", "A-2,o-1", "A-3,o-2"];
  t.match(await reconcile(...rows), { code: 0, stdout: /documents: column id/ });
  t.match(await reconcile(...rows, "A-3,o-3"), { code: 4, stdout: /issued: 1 listed for several documents\.\n$/ });
});

t.test("ids that a workbook cut or rounded to 15 digits can be imported again as text", async (t) => {
  const { run, file } = await drawnFor(t, []);
  const book = (...ids: (bigint | string)[]) =>
    file(workbook({ sheet: [["Number", "document_ref"], ...ids.map((id, index) => [`A-${index + 1}`, id])] }));
  const cut = book(8820260000000010n, 8820260000000030n, 1285701234567890000n, "1.28570123456777E+18");
  t.match(await run("import", "A", cut, ...WRITE), { code: 0, stdout: /export that column again as text/ });
  const exact = book("8820260000000017", "8820260000000027", "1285701234567899999", "1285701234567779999");
  t.match(await run("import", "A", exact, ...WRITE), { code: 0, stdout: /(?:imported with the rounded id.*){4}/s });
  t.match(await run("import", "A", book("8820260000000047")), { code: 4 });
});

t.test("numbers that a workbook may have cut are refused, because the next draw would repeat one", async (t) => {
  const { run, file, define } = await importFixture(t);
  await define("L", "882026{SEQ:10}");
  const refused = { code: 2, stderr: /line 2: column \w+: 8820260000000010 may have lost digits.* as text/ };
  for (const command of ["import", "reconcile"]) {
    const read = (...sheet: (bigint | string)[][]) => run(command, "L", file(workbook({ sheet })));
    t.match(await read(["Number"], [8820260000000010n], [8820260000000020n]), refused);
    t.match(await read(["From", "To"], ["8820260000000001", 8820260000000010n]), refused);
    t.not((await read(["Number"], ["8820260000000010"])).code, 2);
  }
});

t.test("a rerun can't add ids to numbers that were imported without them, and says so", async (t) => {
  const { run, runPlain, list, imported, post } = await drawnFor(t, []);
  const numbers = [
    { full_number: "A-1", count: 2 },
    { full_number: "A-3", document_ref: "NULL" },
  ];
  await post("import/A", { numbers, reason: "old" });
  const rows = ["Number,order_id", "A-1,a-1", "A-2,NULL", "A-3,a-3"];
  const warning = /Warning: 2 numbers were already imported without .* second number.*: a-1 \(A-1\), a-3 \(A-3\)\n/;
  t.match(await run("import", "A", list(...rows, "A-4,a-4"), ...WRITE), { code: 0, stdout: warning });
  t.match((await imported("A")).at(-1), /^A-4 .*a-4$/);
  const json = await runPlain("import", "A", list(...rows), "-o", "json");
  t.match(json.stderr, warning);
  t.strictSame(JSON.parse(json.stdout).rounded_ids, []);
  t.match(await run("import", "A", list(...rows, "A-4,other")), { code: 4 }, "another id is still rejected");
});

t.test("an unreadable cell in a guessed column doesn't stop reconcile, and import names the ways out", async (t) => {
  const { run, file } = await drawnFor(t, [uuid(1), uuid(2)]);
  const nested = (...ids: string[]) =>
    JSON.stringify(ids.map((id, at) => ({ number: `A-${at + 1}`, order: { id: 71 + at, shop: "a" }, id })));
  const withError = (first: string, second: string) =>
    workbook({
      sheet: [
        ["Number", "Reference", "id"],
        ["A-1", { xml: ['t="e"', "<v>#N/A</v>"] }, first],
        ["A-2", "bank-2", second],
      ],
    });
  for (const write of [nested, withError]) {
    t.match(await run("reconcile", "A", file(write(uuid(2), uuid(1)))), { code: 4 });
    t.match(await run("reconcile", "A", file(write("", ""))), {
      code: 0,
      stdout: /unreadable cells.*Not compared: the documents/s,
    });
    const path = file(write(uuid(1), uuid(2)));
    t.match(await run("reconcile", "A", path), { code: 0, stdout: "documents: column id" });
    t.match(await run("reconcile", "A", path, "--document-column", "2"), { code: 2 });
    t.match(await run("import", "A", path), { code: 2, stderr: /--document-column.*--no-documents/ });
    t.match(await run("import", "A", path, "--document-column", "id"), { code: 0 });
  }
});

for (const [importedCount, order] of [
  [2, "o"],
  [7, "o"],
  [2, "order-2025-berlin"],
] as const) {
  t.test(`${importedCount} of 9 numbers are imported as ${order}-N, and the rest drawn for UUIDs`, async (t) => {
    const { post, reconcile } = await drawnFor(t, []);
    const counters = [1, 2, 3, 4, 5, 6, 7, 8, 9];
    const numbers = counters
      .slice(0, importedCount)
      .map((at) => ({ full_number: `A-${at}`, document_ref: `${order}-${at}` }));
    await post("import/A", { numbers, reason: "old" });
    for (const at of counters.slice(importedCount)) await post("next", { prefix: "A", document_ref: uuid(at) });
    const compare = (orders: Record<number, number>, uuids: Record<number, number>) =>
      reconcile(
        "Number,Order,uuid",
        ...counters.map((at) => `A-${at},${order}-${orders[at] ?? at},${uuid(uuids[at] ?? at)}`),
      );
    t.match(await compare({}, {}), { code: 0, stdout: /numbers were compared with column .*no differences\.\n$/s });
    const twoDiffer = { code: 4, stdout: ": 2 issued for a different document." };
    t.match(await compare({ 1: 2, 2: 1 }, {}), twoDiffer);
    t.match(await compare({}, { 8: 9, 9: 8 }), twoDiffer);
    t.match(await compare({ 1: 9, 9: 1 }, { 1: 9, 9: 1 }), twoDiffer);
  });
}
