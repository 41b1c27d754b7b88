import { readFile } from "node:fs/promises";
import { unzipSync, zipSync } from "fflate";
import t from "tap";
import { type Definition, defaultDefinition } from "../../../../src/sequence/definition/definition.js";
import { groupBySeries } from "../../../../src/tools/lists/importing/group-by-series.js";
import type { ListOptions } from "../../../../src/tools/lists/number-lists/number-list.js";
import { stopClock } from "../../../support/clock.js";
import { DN, errorMessage, INV, placed, summary } from "./placed.js";
import { workbook } from "./workbook.js";

const SAMPLES = new URL("../../../../../test/tools/lists/number-lists/samples/", import.meta.url);
const LIST = `Rechnungsnummer;Datum;Auftrag
INV2025-0001;07.01.2025;Größe 1
INV2025-0002;09.01.2025;"a ""b""; c"
`;
const NUMBERS = ["INV2025-0001 Größe 1", 'INV2025-0002 a "b"; c'];

t.test("a given encoding is used, also one that can't be detected", async (t) => {
  t.same(summary(await placed(INV, Buffer.from(LIST, "utf16le"), { encoding: "utf-16le" })), NUMBERS);
  const japanese = Buffer.from("Number;Order\nINV2025-0001;\x92\x8d\x95\xb6\n", "latin1");
  t.same(summary(await placed(INV, japanese, { encoding: "shift_jis" })), ["INV2025-0001 注文"]);
});

t.test("a list is read the same way in every file format and encoding", async (t) => {
  const rows = [
    ["Rechnungsnummer", "Datum", "Auftrag"],
    ["INV2025-0001", new Date("2025-01-07"), "Größe 1"],
    ["INV2025-0002", new Date("2025-01-09"), 'a "b"; c'],
  ];
  const files: Record<string, string | Buffer> = {
    "as it is": LIST,
    "a byte-order mark": `\ufeff${LIST}`,
    "lines of Windows": LIST.replaceAll("\n", "\r\n"),
    "lines of old Macs": LIST.replaceAll("\n", "\r"),
    "UTF-16": Buffer.from(`\ufeff${LIST}`, "utf16le"),
    "big-endian UTF-16": Buffer.from(`\ufeff${LIST}`, "utf16le").swap16(),
    "Windows-1252": Buffer.from(LIST, "latin1"),
    "Excel's own line": `sep=;\r\n${LIST}`,
    "a title, and blank lines": `Rechnungen Januar\n\n${LIST.replaceAll("\n", "\n\n")};;\n`,
    "a sum below": `${LIST}Summe;;12\n`,
    tabs: LIST.replace('"a ""b""; c"', 'a "b"; c').replace(/(INV[^;]*|Rechnungsnummer);([^;\n]*);/g, "$1\t$2\t"),
    "no names": LIST.slice(LIST.indexOf("\n") + 1),
    xlsx: workbook({ Rechnungen: rows }),
    "xlsx with a title": workbook({ Rechnungen: [["Rechnungen Januar"], [], ...rows], Kunden: [["Kunde"]] }),
    "xlsx with the list behind another sheet": workbook({ Kunden: [["Kunde"], ["Müller"]], Rechnungen: rows }),
    NDJSON:
      '{"full_number":"INV2025-0001","document_ref":"Größe 1"}\n\n{"document_ref":"a \\"b\\"; c","full_number":"INV2025-0002"}',
    JSON: '[{"full_number":"INV2025-0001","document_ref":"Größe 1"},\n{"document_ref":"a \\"b\\"; c","full_number":"INV2025-0002"}]',
  };
  for (const [how, file] of Object.entries(files)) {
    const list = await placed(INV, file, how === "no names" ? { named: { document: "C" } } : {});
    t.same(summary(list), NUMBERS, how);
    t.same(list.misfits, [], how);
    t.equal(list.assumedEncoding, how === "Windows-1252" ? "windows-1252" : undefined, how);
  }
});

t.test("columns are detected by their names in several languages, and by their contents", async (t) => {
  for (const [number, document] of [
    ["Invoice No.", "Order number"],
    ["Belegnr.", "Auftragsnr."],
    ["N° de facture", "Référence"],
    ["Número de factura", "Pedido"],
    ["Numero fattura", "Ordine"],
    ["Numer faktury", "Zamówienie"],
    ["Bezeichnung", "document_ref"],
  ]) {
    const list = await placed(INV, `Text,${document},${number}\nx,order-1,INV2025-0001\ny,order-2,INV2025-0002\n`);
    t.same(summary(list), ["INV2025-0001 order-1", "INV2025-0002 order-2"], String(number));
    t.match(list.columns, { number, document });
  }
  const twice = "Rechnung,Storno zu\nINV2025-0001,\nINV2025-0002,INV2025-0001\n";
  t.same(summary(await placed(INV, twice)), ["INV2025-0001", "INV2025-0002"]);
  t.same(summary(await placed(INV, twice, { named: { number: "Storno zu" } })), ["INV2025-0001"]);
  t.match(
    await errorMessage(INV, twice, { named: { number: "Beleg" } }),
    /column Beleg not found; the columns are Rechnung, Storno zu/,
  );
  t.match(
    await errorMessage(INV, "Name,Stadt\nEva,Ulm\n"),
    /no column contains numbers like INV2025-0001.*--number-column/,
  );
});

t.test("full numbers are built from the counter, date and site columns", async (t) => {
  const file = await readFile(new URL("delivery-notes.csv", SAMPLES));
  t.same(summary(await placed(DN, file)), [
    "DN-SIN-2025-0001",
    "DN-SIN-2025-0002",
    "DN-MUC-2025-0001",
    "DN-SIN-2025-0003",
  ]);
  t.match(await errorMessage(DN, "Counter;Site\n1;SIN\n"), /needs a date.*--date-column/);
  const { misfits } = await placed(DN, "Counter;Site;Date\n1;;2025-01-01\n1.25;SIN;2025-01-01\n");
  t.match(misfits, [
    { line: 2, reason: /the site is missing/ },
    { line: 3, reason: /not a whole number/ },
  ]);
});

t.test("the date order is inferred from the whole column, or else the user is asked", async (t) => {
  // 25-12-31 is only unambiguous while 2031 is far in the future.
  stopClock(t, Date.UTC(2026, 10, 20));
  const list = (...dates: string[]) =>
    `Counter,Date\n${dates.map((date, place) => `${place + 1},${date}`).join("\n")}\n`;
  const daily = { ...INV, template: "{PREFIX}{YYYY}{MM}{DD}-{SEQ:4}", resetRule: "daily" as const };
  const days = async (file: string, options: Partial<ListOptions> = {}) =>
    (await placed(daily, file, options)).numbers.map(({ place }) => place.date);
  t.same(await days(list("01/02/2025", "13/02/2025")), ["2025-02-01", "2025-02-13"]);
  t.same(await days(list("01/02/2025", "02/13/2025")), ["2025-01-02", "2025-02-13"]);
  t.same(await days(list("02/02/2025")), ["2025-02-02"], "a date that is the same in both orders is accepted");
  t.same(await days(list("25-12-30", "25-12-31")), ["2025-12-30", "2025-12-31"]);
  t.same(await days(list("1.2.25", "3. März 2025", "4-Mar-25", '"Mar 5, 2025"', "2025-03-06T00:00:00Z", "20250307")), [
    "2025-02-01",
    "2025-03-03",
    "2025-03-04",
    "2025-03-05",
    "2025-03-06",
    "2025-03-07",
  ]);
  const ambiguous = list("01/02/2025", "03/04/2025");
  t.match(
    await errorMessage(daily, ambiguous),
    /line 2: "01\/02\/2025" is an ambiguous date.*--date-order dmy \(2025-02-01\) or --date-order mdy/,
  );
  t.same(await days(ambiguous, { dateOrder: "mdy" }), ["2025-01-02", "2025-03-04"]);
  t.match(
    await errorMessage(daily, list("13/02/2025", "02/13/2025")),
    /month-first formats: line 3 has "02\/13\/2025", and line 2 has "13\/02\/2025"/,
  );
  t.match(await errorMessage(daily, list("31.02.2025")), /line 2: "31.02.2025" is not a valid date/);
  t.match(await errorMessage(daily, list("45992")), /line 2: "45992" looks like a spreadsheet's serial date/);
});

t.test("errors explain how a spreadsheet mangled a number", async (t) => {
  const plain: Definition = { ...defaultDefinition("1", 0), template: "{SEQ:12}" };
  const hyphens: Definition = { ...defaultDefinition("3", 0), template: "{SEQ:1}-{YY}", resetRule: "yearly" };
  const reasons = async (definition: Definition, ...numbers: string[]) => {
    const { misfits } = await placed(definition, `Number\n${numbers.join("\n")}\n`, { separator: ";" });
    return misfits.map(({ line, reason }) => `${line}: ${reason}`);
  };
  t.match(await reasons(plain, "000000000001", "1,23E+11", "1.23457E+11", "42", "00x"), [
    /^3: a spreadsheet converted it to scientific notation/,
    /^4: a spreadsheet converted it to scientific notation/,
    /^6: does not match the sequence's format/,
  ]);
  t.match(await reasons(hyphens, "3-25", "03. Dez", "12. Mrz", "Dec-03", "2025-12-03"), [
    /^3: a spreadsheet converted it to a date/,
    /^4: .*date/,
    /^5: .*date/,
    /^6: .*date/,
  ]);
  const digits = workbook({ List: [["Number"], [{ xml: ["", "<v>1.23456789012346E+15</v>"] }]] });
  t.match((await placed({ ...plain, template: "{SEQ:16}" }, digits)).misfits, [
    { line: 2, reason: /scientific notation/ },
  ]);
});

t.test("the error for a file that isn't a list says what kind of file it is", async (t) => {
  for (const [file, message] of [
    ["", /no rows found/],
    [Buffer.from([0xd0, 0xcf, 0x11, 0xe0, 0, 0]), /an Excel 97-2003 or password-protected workbook/],
    ["%PDF-1.7", /is a PDF/],
    ["<html><table><tr><td>INV2025-0001", /is HTML or XML/],
    [Buffer.from([1, 0, 0, 0, 5, 0, 0, 0]), /null bytes: expected CSV, xlsx or NDJSON/],
    [Buffer.from(LIST, "utf16le"), /null bytes: .* If it is UTF-16, save it as UTF-8, or pass --encoding/],
    [Buffer.from(`\ufeff${LIST}`, "utf16le").subarray(0, -1), /not valid utf-16le text/],
    [Buffer.concat([Buffer.from(`\ufeff${LIST}`), Buffer.from([0xe9, 10])]), /line 4: invalid UTF-8 on this line/],
    [workbook({ List: [["Number"]] }).subarray(0, 700), /Excel workbook is corrupt/],
    ['{"full_number":"INV2025-0001"}\n{', /line 2: expected one JSON object per line/],
    ['Number,Note\nINV2025-0001,"open\nINV2025-0002,x\n', /unclosed quote on or before this line/],
    [Buffer.concat([Buffer.from(LIST), Buffer.from([0xe9, 10])]), /line 4: invalid UTF-8 on this line/],
  ] as const) {
    t.match(await errorMessage(INV, file as string), message);
  }
  t.match(await errorMessage(INV, LIST, { encoding: "latein" }), /latein is not a known encoding/);
  t.match(await errorMessage(INV, LIST, { separator: "--" }), /-- is not a valid separator/);
  t.match(await errorMessage(INV, workbook({ List: [["Number"]] }), { sheets: ["Other"] }), /Other.*List/);
});

t.test("parsing a list reports the distinct numbers, gaps and duplicates in each series", async (t) => {
  const { numbers } = await placed(INV, await readFile(new URL("invoices.csv", SAMPLES)));
  // `twice` lists the numbers that are in several rows for the same document.
  t.match(groupBySeries(numbers, 1), [
    {
      period: "2025",
      numbers: [{ counter: 1 }, { counter: 2 }, { counter: 3, line: 4 }, { counter: 5 }],
      twice: [{ fullNumber: "INV2025-0003", lines: [4, 5] }],
      missing: 1,
      missingCounters: [4],
    },
    { period: "2026", numbers: [{ counter: 1 }], twice: [], missing: 0 },
  ]);
  // A number is "disputed" if its rows name different documents.
  const disputed = await placed(INV, "number,order\nINV2025-0001,a\nINV2025-0001,b\n");
  t.match(groupBySeries(disputed.numbers, 1), [{ disputed: [{ fullNumber: "INV2025-0001", lines: [2, 3] }] }]);
});

t.test("cancelled rows get the hint for --void, whatever their column is called", async (t) => {
  const notes = async (name: string, cells: readonly string[], options: Partial<ListOptions> = {}) => {
    const rows = cells.map((cell, index) => `INV2025-${String(index + 1).padStart(4, "0")},${cell}`);
    return (await placed(INV, [`Number,${name}`, ...rows].join("\n"), options)).notes;
  };
  t.match(await notes("Status In Payment", ["Paid", "Cancelled"]), [
    /^1 row has .*--void .Status In Payment=Cancelled/,
  ]);
  t.same(await notes("Status In Payment", ["Paid", "Cancelled"], { void: ["Status In Payment=cancelled"] }), []);
  const remarks = Array.from({ length: 120 }, (_, index) => `replaces the cancelled order ${index}`);
  t.match(await notes("Remark", [...remarks, "Annulée", "*VOID*"]), ["Remark=Annulée", "Remark=*VOID*"]);
  t.match(await notes("is_cancelled", ["false", "true", "true"]), [/^2 rows have .*--void is_cancelled=true/]);
  t.same(await notes("Paid", ["false", "true"]), []);
});

t.test("a workbook's parts are found in any letter case, and with the backslashes of Windows", async (t) => {
  const parts = Object.entries(unzipSync(workbook({ Sales: [["INV2025-0001", new Date("2025-03-04")]] })));
  for (const rename of [
    (name: string) => name.replace("styles", "Styles"),
    (name: string) => name.toUpperCase(),
    (name: string) => name.replaceAll("/", "\\"),
  ]) {
    const file = Buffer.from(zipSync(Object.fromEntries(parts.map(([name, bytes]) => [rename(name), bytes]))));
    t.match((await placed(INV, file)).numbers, [{ fullNumber: "INV2025-0001", documentDate: "2025-03-04" }]);
  }
});
