import { join } from "node:path";
import t from "tap";
import { readProductList } from "../../../../src/shop/lists/product-list.js";
import { workbook } from "../../lists/number-lists/workbook.js";
import { importFixture, WRITE } from "../harness/import-fixture.js";

t.test("importing messy spreadsheets", async (t) => {
  const { world, folder, file, run, define, imported, voided } = await importFixture(t);
  const DASHED = "{PREFIX}-{SEQ}";

  await t.test("column detection doesn't prefer a numeric column just because it is named Order or ID", async (t) => {
    await define("BARE", "{SEQ}");
    const names = [
      "Inv. No.",
      "Folio",
      "Inv #",
      "Invoice/Bill no.",
      "VAT invoice no",
      "Billing Document",
      "Nota fiscal",
      "Számlaszám",
      "Re-Nr.",
      "Fatt. n.",
      "\xc8\xedslo",
      "counter",
    ];
    const unasked: string[] = [];
    for (const [place, name] of names.entries()) {
      const rival = ["Order No.", "Pedido", "ID", "No."][place % 4];
      const list = file(
        Buffer.from(`${name},${rival},Total\n1041,880,5\n1042,881,5\n1043,882,5\n1044,883,5`, "latin1"),
      );
      const { stderr } = await run(place % 3 === 0 ? "reconcile" : "import", "BARE", list);
      if (!stderr.includes(`${name} (1041, 1042, 1043) and ${rival} (880, 881, 882)`)) unasked.push(name);
    }
    t.same(unasked, []);
    t.match((await run("import", "BARE", file("Invoice no.,Order\nR-7,880"))).stderr, /Invoice no\. \(R-7\) and Order/);
    await run("import", "BARE", file("Inv. No.,Order No.\n1041,880"), "--number-column", "Inv. No.", ...WRITE);
    t.same(await imported("BARE"), ["1041 880"]);
  });

  await t.test("a series column selects which rows are imported", async (t) => {
    await define("A", DASHED);
    const counters = ["--counter-column", "Folio"];
    const done = await run("import", "A", file("Serie,Folio\nA,1\nA,2\nNC,900"), ...counters, ...WRITE);
    t.match(done.stdout, /1 row from another series is ignored: Serie is NC/);
    t.same(await imported("A"), ["A-1..A-2"]);
    t.match(await run("reconcile", "A", file("Tipo,Folio\nA,1\nNC,2"), ...counters), { code: 4, stdout: /1 missing/ });
    const three = file("Serie,Folio\nA,1\nA,2\nNC,900\nP,70");
    t.match(await run("reconcile", "A", three, ...counters, "--skip", "Serie=NC"), { code: 0 });
    const others = file("Serie,Folio\nF,1\nF,2\nNC,900");
    t.match(await run("import", "A", others, ...counters), { code: 2, stderr: /Serie has F, NC.*--only Serie=F/ });
    t.match(await run("reconcile", "A", others, ...counters, "--only", "serie=f"), { code: 0 });
    t.match(await run("reconcile", "A", others, ...counters, "--skip", "Serie=NC"), { code: 0 });
    for (const [choice, stderr] of [
      ["Serie=X", /no rows match/],
      ["Sere=F", /column Sere not found/],
      ["F", /COLUMN=VALUE/],
    ] as const) {
      t.match(await run("reconcile", "A", others, ...counters, "--only", choice), { code: 2, stderr });
    }
  });

  await t.test("a number can be split across two columns", async (t) => {
    await define("TWO", "{PREFIX}/{SEQ:4}");
    const list = file("Serie,Folio\nTWO,1\nNC,7\nTWO,0002\nTWO,");
    await run("import", "TWO", list, "--number-column", "Serie", "--number-column", "Folio", ...WRITE);
    t.same(await imported("TWO"), ["TWO/0001..TWO/0002"]);
    await define("YEAR", "{SEQ:3}-{YYYY}");
    await run("import", "YEAR", file("Year;No\n2025;7"), "--number-column", "No", "--number-column", "Year", ...WRITE);
    t.same(await imported("YEAR"), ["007-2025 2025-12-31"]);
  });

  await t.test("when a sheet has a second header row, each section is read using its own header", async (t) => {
    await define("CAT", "{PREFIX}-{SEQ:3}");
    const list = "Number,Date\nCAT-001,2026-01-05\nCAT-002,2026-01-06\nNumber,Date,Customer\nCAT-003,2026-02-07,Wren";
    await run("import", "CAT", file(`${list}\nCustomer,Date,Invoice no.\nWren,2026-03-08,CAT-004`), ...WRITE);
    t.same(await imported("CAT"), [
      "CAT-001 2026-01-05",
      "CAT-002 2026-01-06",
      "CAT-003 2026-02-07",
      "CAT-004 2026-03-08",
    ]);
    const headless = await run("import", "CAT", file(list.slice(list.indexOf("CAT"))));
    t.match(headless.stdout, /numbers above the header row are ignored: lines 1, 2/);
  });

  await t.test(
    "the preview warns about skipped earlier numbers, and importing an older list fills them in",
    async (t) => {
      await define("LATE", DASHED);
      t.match(
        (await run("import", "LATE", file("No\nLATE-103\nLATE-104"))).stdout,
        /1 to 102 would be marked as skipped/,
      );
      await run("import", "LATE", file("No\nLATE-103\nLATE-104"), ...WRITE);
      t.notMatch((await run("import", "LATE", file("No\nLATE-105"))).stdout, /skipped/);
      await run("import", "LATE", file("No\nLATE-101\nLATE-102"), ...WRITE);
      t.same(await imported("LATE"), ["LATE-103..LATE-104", "LATE-101..LATE-102"]);
    },
  );

  await t.test("importing the full list fills in the numbers that a restore lost", async (t) => {
    await define("BAK", DASHED);
    for (const documentRef of ["b1", "b2", "b3"]) world.number("BAK", { documentRef });
    // As after a restore: the counter skips to 13, and lost draws may have issued the numbers in between.
    world.reset("BAK", 13, { mayBeIssued: true });
    const list = file(`Invoice,Order\n${[1, 2, 3, 4, 5].map((one) => `BAK-${one},b${one}`).join("\n")}`);
    t.match((await run("import", "BAK", list, ...WRITE)).stdout, /2 numbers were imported; 3 already existed/);
    t.equal(world.number("BAK", { documentRef: "b4" }), "BAK-4");
    t.match(await run("reconcile", "BAK", list), { code: 0 });
  });

  await t.test("several files are read as one list", async (t) => {
    await define("ALL", DASHED);
    const files = [
      file("Invoice\nALL-1\nALL-3", "invoices.csv"),
      file(
        workbook({
          List: [
            ["Customer", "Credit note"],
            ["Wren", "ALL-2"],
            ["Wren", "ALL-3"],
          ],
        }),
        "credits.xlsx",
      ),
    ];
    t.match((await run("import", "ALL", ...files, ...WRITE)).stdout, /invoices\.csv:3, .*credits\.xlsx:3/);
    t.same(await imported("ALL"), ["ALL-1..ALL-3"]);
    t.match(await run("reconcile", "ALL", ...files), { code: 0 });
    t.match(await run("import", "ALL", ...files, file("", "empty.csv")), {
      code: 2,
      stderr: /empty\.csv: no rows found/,
    });
  });

  await t.test("a timestamp with a UTC offset is converted to a date in the sequence's time zone", async (t) => {
    await define("SG", "{PREFIX}{YYYY}{MM}-{SEQ}", { reset_rule: "monthly", time_zone: "Asia/Singapore" });
    const times = "1,2026-01-05T09:00:00Z\n1,2026-01-31T20:10:00Z\n2,2026-01-31 20:10\n1,2026-02-28 11:30:00.5-05";
    await run("import", "SG", file(`counter,created_at\n${times}`), ...WRITE);
    const sheet = [
      ["counter", "Date（UTC）"],
      // Excel's serial number for 2026-03-31 18:00, which is already 1 April in Singapore.
      [1, { format: "yyyy-mm-dd hh:mm", value: 46_112.75 }],
    ];
    await run("import", "SG", file(workbook({ sheet })), ...WRITE);
    t.same(await imported("SG"), [
      "SG202601-1 2026-01-05",
      "SG202601-2 2026-01-31",
      "SG202602-1 2026-02-01",
      "SG202603-1 2026-03-01",
      "SG202604-1 2026-04-01",
    ]);
    await define("NY", DASHED, { time_zone: "America/New_York" });
    await run("import", "NY", file("counter,date\n1,2026-02-01T00:00:00Z"), ...WRITE);
    t.same(await imported("NY"), ["NY-1 2026-02-01"], "a column whose times are all midnight is read as plain dates");
  });

  await t.test("--void voids cancelled rows, and reconcile treats them as void", async (t) => {
    await define("V", DASHED);
    const list = file("Invoice,Order,Status\nV-1,a,cancelled\nV-2,b,paid\nV-3,a,paid");
    const choice = ["--void", "Status=cancelled"];
    t.match((await run("import", "V", list)).stdout, /--void Status=cancelled/);
    t.match((await run("import", "V", list, ...choice)).stdout, /voids 1/);
    t.same(await voided("V"), []);
    for (const _ of ["first", "again"]) t.match(await run("import", "V", list, ...choice, ...WRITE), { code: 0 });
    t.same(await voided("V"), ["V-1"]);
    t.equal(world.number("V", { documentRef: "a" }), "V-3");
    t.match(await run("reconcile", "V", list, ...choice), { code: 0 });
    t.match(await run("reconcile", "V", list, ...choice, "--void", "Order=b"), {
      code: 4,
      stdout: /1 void in the list/,
    });
  });

  await t.test("a document column with duplicate values is ignored", async (t) => {
    await define("XE", DASHED);
    const list = file("InvoiceNumber,Reference\nXE-1,Monthly\nXE-2,Monthly\nXE-3,PO 7");
    t.match(
      (await run("import", "XE", list, ...WRITE)).stdout,
      /documents are ignored: column Reference is not unique/,
    );
    t.same(await imported("XE"), ["XE-1..XE-3"]);
  });

  await t.test(
    "windows-1252 text is decoded correctly, and errors for other encodings mention --encoding",
    async (t) => {
      await define("W", DASHED);
      const bytes = (text: string) => Buffer.from(text, "latin1");
      await run("import", "W", file(bytes("Invoice;Order\nW-1;Men\x92s caf\xe9 5\x80")), ...WRITE);
      t.same(await imported("W"), ["W-1 Men’s café 5€"]);
      t.match((await readProductList(bytes("sku;name\nM;Men\x92s caf\xe9 5\x80"))).rows, [
        { product: { name: "Men’s café 5€" } },
      ]);
      const cyrillic = bytes("\xcd\xee\xec\xe5\xf0;x\n\xd1-1;5");
      await t.rejects(readProductList(cyrillic), /no column is named product_id.*--encoding/);
      const hints: string[] = [];
      for (const name of ["Tea", "\xd7\xe0\xe9"]) {
        const { notes } = await readProductList(bytes(`sku;name\nT;${name}`));
        hints.push(...notes.filter((note) => !note.startsWith("Columns:")));
      }
      t.same(hints, ["Read as windows-1252. If characters look wrong, pass --encoding."]);
      t.match((await run("import", "W", file(cyrillic))).stderr, /Íîìåð.*--encoding/);
      t.match((await run("import", "W", file(cyrillic), "--encoding", "windows-1251")).stderr, /Номер/);
    },
  );

  await t.test("an export is written as a workbook if the file name ends in .xlsx", async (t) => {
    await define("OUT", "{PREFIX}{SEQ:4}");
    for (const documentRef of ["=1+1", "a<b]]>"]) world.number("OUT", { documentRef });
    const path = join(folder, "numbers.xlsx");
    t.equal((await run("export", "OUT", path)).code, 0);
    t.match(await run("reconcile", "OUT", path, "--sheet", "Folio"), { code: 0, stdout: /2 numbers in the list/ });
  });
});
