import t from "tap";
import { type Definition, defaultDefinition } from "../../../../src/sequence/definition/definition.js";
import { domainBackend } from "../../../server/api/harness/domain-backend.js";
import { ADMIN, call, startTestServer } from "../../../server/api/harness/rest.js";
import { errorMessage, INV, placed, summary } from "./placed.js";
import { workbook } from "./workbook.js";

const digits = (template: string): Definition => ({ ...defaultDefinition("R", 0), template });
const SEQ = digits("{SEQ}");
const SEQ7 = digits("{SEQ:7}");

t.test("every sheet that contains the list is read, whichever program wrote the workbook", async (t) => {
  const names = ["Invoice no.", "Order"];
  const year = {
    Notes: [["Printed on 2025-03-31"]],
    Jan: [names, ["INV2025-0001", "a"]],
    Feb: [names, ["INV2025-0002", "b"], ["INV2025-0003", "c"]],
    Mar: [["INV2025-0004", "d"]],
    Printed: [["2025-04-01 by Eva"]],
  };
  for (const program of [undefined, "LibreOffice"] as const) {
    const list = await placed(INV, workbook(year, { hidden: ["Jan"], ...(program && { program }) }));
    t.same(summary(list), ["INV2025-0001 a", "INV2025-0002 b", "INV2025-0003 c", "INV2025-0004 d"]);
    t.same(
      list.numbers.map(({ line }) => line),
      ["Jan!2", "Feb!2", "Feb!3", "Mar!1"],
    );
    t.match(list.sheets, [
      { name: "Notes", isRead: false },
      { name: "Jan", isRead: true, isHidden: true },
      { name: "Feb", isRead: true, isHidden: false },
      { name: "Mar", isRead: true },
      { name: "Printed", isRead: false },
    ]);
  }
  t.same(summary(await placed(INV, workbook(year), { sheets: ["feb"] })), ["INV2025-0002 b", "INV2025-0003 c"]);
  t.match(
    await errorMessage(INV, workbook(year), { sheets: ["Apr"] }),
    /sheet Apr not found; the sheets are Notes, Jan, Feb, Mar, Printed/,
  );
});

t.test("the user picks the sheets when they have numbers in different columns", async (t) => {
  const books = workbook({
    Invoices: [
      ["Invoice no.", "Customer"],
      ["INV2025-0001", "Birch"],
    ],
    Payments: [
      ["Paid on", "For", "Amount"],
      ["2025-02-01", "INV2025-0001", 12],
    ],
  });
  t.match(await errorMessage(INV, books), /Invoices \(INV2025-0001\) and Payments \(INV2025-0001\).*--sheet/);
  t.same(summary(await placed(INV, books, { sheets: ["Invoices"] })), ["INV2025-0001"]);
  const customers = workbook({
    Customers: [
      ["Id", "Name"],
      [17, "Birch"],
    ],
    Invoices: [
      ["Id", "Invoice no."],
      [1, 1001],
      [2, 1002],
    ],
  });
  t.same(summary(await placed(SEQ, customers)), ["1001", "1002"]);
});

t.test("when several columns could contain the numbers, the column header decides which one is used", async (t) => {
  for (const [list, numbers] of [
    ["Num,Customer,Amount\n1001,Birch,120\n,deposit,75\n1002,Ostra,60", ["1001", "1002"]],
    ["Nr.;Rechnungsnummer\n1;1001\n2;1002", ["1001", "1002"]],
    ["#,Invoice #\n1,1001\n2,1002", ["1001", "1002"]],
    ["Date,Num,Payee,Debit,Credit,Balance\n2025-01-02,1001,Birch,120,,880\n2025-01-03,ATM,,40,,840", ["1001"]],
    ["Kundennummer,Betrag,Beleg\n501,100,17\n502,200,18", ["17", "18"]],
    ["2025\n\nInvoice,Amount\n17,100\n18,200", ["17", "18"]],
    ["17\n18", ["17", "18"]],
  ] as const) {
    t.same(
      (await placed(SEQ, list)).numbers.map(({ fullNumber }) => fullNumber),
      numbers,
      list,
    );
  }
  t.match(
    await errorMessage(SEQ, "Id,Order Number\n1,1001\n2,1002"),
    /several columns.*Id \(1, 2\) and Order Number \(1001, 1002\).*--number-column/,
  );
  t.match(await errorMessage(SEQ, "1001,Birch,120\n1002,Ostra,60"), /column 1 \(1001, 1002\) and column 3 \(120, 60\)/);
  t.match(await errorMessage(INV, "Invoice no,Order\n,order-1"), /no column contains numbers.*Invoice no, Order/);
  t.match(await errorMessage(SEQ, "Date,Amount\n2025-01-02,120"), /no column contains numbers.*Date, Amount/);
  const four = await placed(digits("{SEQ:4}"), "Invoice no,Amount\n17,1200\n18,1350");
  t.same(summary(four), ["0017", "0018"], "the amount column is ignored although its values fit the format");
  t.match(four, { columns: { number: "Invoice no" }, examples: { number: ["17", "18"] } });
});

t.test("a row that gives a start and an end number is expanded to the whole range", async (t) => {
  const books = await placed(SEQ7, "Book,From,To\nA,0000101,0000103\nB,0000151,0000151\nC,160,\n");
  t.same(summary(books), ["0000101", "0000102", "0000103", "0000151", "0000160"]);
  t.same(summary(await placed(INV, "Nr. von;Nr. bis\nINV2025-0009;INV2025-0011")), [
    "INV2025-0009",
    "INV2025-0010",
    "INV2025-0011",
  ]);
  for (const names of ["Invoice no. from,Invoice no. to", "Numéro de début,Numéro de fin", "Range start,Range end"]) {
    t.same(summary(await placed(SEQ, `${names}\n351,352`)), ["351", "352"], names);
  }
  const named = { named: { number: "A", last: "B" } };
  t.equal((await placed(INV, "x,y\nINV2025-0001,INV2025-0002", named)).numbers.length, 2);
  // Three numbers from 0001, and one more.
  const body = '{"full_number":"INV2025-0001","count":3}\n{"full_number":"INV2025-0009"}';
  t.equal(
    (await placed(INV, body)).numbers.length,
    4,
    "a line in the import API's JSON format is expanded by its count",
  );
  const { misfits } = await placed(INV, "From,To\nINV2025-0003,INV2025-0001\nINV2025-0001,INV2026-0002");
  t.match(misfits, [{ reason: /INV2025-0001 does not come after/ }, { reason: /INV2026-0002 does not come after/ }]);
});

t.test(
  "reading a Folio export as a number list returns every number, including batched, reserved and reused ones",
  async (t) => {
    const { app } = await startTestServer(t, { backend: await domainBackend(t) });
    const post = (url: string, payload: object = {}) =>
      call(app, { method: "POST", url: `/api/v1${url}`, payload, headers: ADMIN });
    await post("/config/INV", { format_template: "{PREFIX}{YYYY}-{SEQ:4}", reset_rule: "yearly", gap_policy: "reuse" });
    await post("/batch", { prefix: "INV", count: 4 });
    const { status } = await post("/release", { prefix: "INV", full_number: "INV2026-0002", reason: "typo" });
    t.equal(status, 200);
    await post("/reservations", { prefix: "INV", ttl_seconds: 900 });
    await post("/next", { prefix: "INV", document_ref: "a" });
    for (const format of ["csv", "ndjson"]) {
      const exported = await app.inject({ url: `/api/v1/export/INV?format=${format}`, headers: ADMIN });
      const list = await placed(INV, exported.rawPayload);
      const numbers = [...new Set(list.numbers.map(({ fullNumber }) => fullNumber))].sort();
      t.same(
        numbers,
        [1, 2, 3, 4, 5].map((counter) => `INV2026-000${counter}`),
        format,
      );
      t.same(list.misfits, []);
    }
  },
);

t.test("when reading a multi-sequence export, rows from other sequences are reported by sequence name", async (t) => {
  const record = {
    time: "2025-02-03T08:00:00.000Z",
    period: "2025",
    ranges: [{ first_counter: 1, last_counter: 2 }],
  };
  const drawn = { ...record, kind: "drawn", prefix: "INV", first_full_number: "INV2025-0001" };
  const reserved = { ...record, kind: "reserved", prefix: "CN" };
  const list = await placed(INV, JSON.stringify([drawn, reserved]));
  t.same(summary(list), ["INV2025-0001", "INV2025-0002"]);
  t.match(list.misfits, [{ line: 2, reason: "the row belongs to sequence CN" }]);
});

t.test("numbers reformatted by a spreadsheet are accepted if they are unambiguous", async (t) => {
  for (const [text, number] of [
    ["1234", "0001234"],
    ["1234.00", "0001234"],
    ["'0001234", "0001234"],
    ["\u200b0001234\u200b", "0001234"],
    ['"=HYPERLINK(""https://erp/1234"",""0001234"")"', "0001234"],
    ["1'234", "0001234"],
    ['"1,234"', "0001234"],
    ["1.234", "0001234"],
    ['"12,345,678"', "12345678"],
  ] as const) {
    t.same(summary(await placed(SEQ7, `Receipt No,Amount\n${text},10.00`)), [number], text);
  }
  t.same(summary(await placed(SEQ, "No\n999\n1.000\n1.001")), ["999", "1000", "1001"]);
  t.match((await placed(SEQ, "No\n1.000")).misfits, [{ reason: /decimals or thousands/ }]);
  t.match((await placed(INV, "Invoice no,Date\n17,2025-01-02")).misfits, [{ reason: /--counter-column/ }]);
  const years = { ...INV, template: "{YYYY}{SEQ:4}" };
  t.match(
    (await placed(years, "Invoice\n20250001\n250002")).misfits,
    [{ text: "250002" }],
    "250002 doesn't start with a valid year",
  );
  const cells = workbook({
    List: [
      ["Invoice"],
      [{ formula: 'HYPERLINK("https://erp/1","INV2025-0001")', value: "INV2025-0001" }],
      [{ formula: 'HYPERLINK("https://erp/2","INV2025-0002")' }],
      [{ format: '"INV2025-"0000', value: 3 }],
    ],
  });
  t.same(summary(await placed(INV, cells)), ["INV2025-0001", "INV2025-0002", "INV2025-0003"]);
});

t.test("dates are read as the sheet displays them", async (t) => {
  const days = [[new Date("2025-12-31")], [{ day: "2026-01-01T00:00:00" }], [{ day: "2026-01-02" }]] as const;
  const rows = [["Counter", "Date"], ...days.map((day, place) => [place + 1, ...day])];
  const zone = process.env["TZ"];
  t.teardown(() => {
    if (zone === undefined) delete process.env["TZ"];
    else process.env["TZ"] = zone;
  });
  for (const TZ of ["UTC", "Europe/Berlin", "America/New_York"]) {
    process.env["TZ"] = TZ;
    for (const date1904 of [false, true]) {
      const file = workbook({ List: rows }, { date1904, program: "LibreOffice" });
      t.same(summary(await placed(INV, file)), ["INV2025-0001", "INV2026-0002", "INV2026-0003"], `${TZ} ${date1904}`);
    }
  }
});

t.test("workbooks are streamed, and one that unpacks to gigabytes is rejected", async (t) => {
  const numbers = Array.from({ length: 20_000 }, (_, place) => [`INV2025-${String(place + 1).padStart(4, "0")}`, "Ü€"]);
  const list = await placed(INV, workbook({ List: [["Invoice", "Order"], ...numbers] }, { program: "LibreOffice" }));
  t.equal(list.numbers.length, 20_000);
  t.ok(list.numbers.every(({ documentRef }) => documentRef === "Ü€"));
  t.match(list.numbers.at(-1), { fullNumber: "INV2025-20000", line: 20_001 });
  const file = workbook({ List: [["Invoice"], ["INV2025-0001"]] });
  // Forge each file's uncompressed size in the zip's central directory.
  for (let at = file.indexOf("PK\x01\x02"); at !== -1; at = file.indexOf("PK\x01\x02", at + 4)) {
    file.writeUInt32LE(0x7fffffff, at + 24);
  }
  t.match(await errorMessage(INV, file), /Excel workbook is corrupt/);
});
