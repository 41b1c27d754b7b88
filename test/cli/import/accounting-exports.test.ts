import t from "tap";
import { workbook } from "../../admin/number-lists/workbook.js";
import { listDesk, WRITE } from "../harness/import-fixture.js";

// Made-up rows in the shapes that these programs export.
t.test("exports of accounting programs are imported right, or asked about", async (t) => {
  const { file, run, define, imported, voided } = await listDesk(t);

  await t.test("Odoo: newest first, drafts without a number, a row for each further line", async (t) => {
    await define("INV", "{PREFIX}/{YYYY}/{SEQ:5}", { reset_rule: "yearly" });
    const due = new Date("2026-04-30");
    const rows = [
      ["Number", "Partner", "Invoice/Bill Date", "Due Date", "Payment Reference", "Invoice lines/Label", "Status"],
      ["/", "Wren", "", due, "", "Lamp", "Draft"],
      ["RINV/2026/00001", "Wren", new Date("2026-03-05"), due, "", "Lamp", "Posted"],
      ["INV/2026/00002", "Birch", new Date("2026-03-04"), due, "INV/2026/00002", "Desk", "Cancelled"],
      ["INV/2026/00001", "Wren", new Date("2026-03-02"), due, "INV/2026/00001", "Lamp", "Posted"],
      ["", "", "", "", "", "Bulb", ""],
    ];
    const list = file(workbook({ Sheet1: rows }), "account.move.xlsx");
    t.match(await run("import", "INV", list), { code: 2, stdout: /--void Status=Cancelled/, stderr: /--skip-others/ });
    await run("import", "INV", list, "--skip-others", "--void", "Status=Cancelled", ...WRITE);
    t.same(await imported("INV"), ["INV/2026/00001 2026-03-02", "INV/2026/00002 2026-03-04"]);
    t.same(await voided("INV"), ["INV/2026/00002"]);
  });

  await t.test("ERPNext: a row number, a naming series, and an amended invoice", async (t) => {
    await define("SINV", "ACC-{PREFIX}-{YYYY}-{SEQ:5}", { reset_rule: "yearly" });
    const list = file(`"Sr","ID","Series","Customer","Date","Payment Due Date","Amended From","Status","Grand Total"
1,"ACC-SINV-2026-00001","ACC-SINV-.YYYY.-","Wren","13-01-2026","12-02-2026","","Paid",120.0
2,"ACC-SINV-2026-00002","ACC-SINV-.YYYY.-","Birch","02-02-2026","04-03-2026","","Cancelled",80.0
3,"ACC-SINV-2026-00002-1","ACC-SINV-.YYYY.-","Birch","03-02-2026","05-03-2026","ACC-SINV-2026-00002","Unpaid",85.0`);
    t.match(await run("import", "SINV", list), { code: 2, stdout: /line 4: ACC-SINV-2026-00002-1/ });
    await run("import", "SINV", list, "--skip-others", ...WRITE);
    t.same(await imported("SINV"), ["ACC-SINV-2026-00001 2026-01-13", "ACC-SINV-2026-00002 2026-02-02"]);
  });

  await t.test("QuickBooks: a report with titles, where checks and estimates have numbers too", async (t) => {
    await define("QB", "{SEQ}");
    const list = file(`Wren Lighting,,,,,,
Transaction List by Date,,,,,,
"January 1 - March 31, 2026",,,,,,

,Date,Transaction Type,Num,Name,Memo/Description,Amount
,01/05/2026,Invoice,1001,Birch,,"1,200.00"
,01/20/2026,Payment,88213,Birch,,"1,200.00"
,02/03/2026,Credit Memo,1002,Birch,,-50.00
,02/04/2026,Estimate,5001,Ostra,,300.00
TOTAL,,,,,,"$2,650.00"

"Wednesday, Apr 01, 2026 09:12:44 AM GMT-7",,,,,,`);
    t.match(await run("import", "QB", list, ...WRITE), { code: 2, stderr: /--only "Transaction Type=Invoice"/ });
    await run(
      "import",
      "QB",
      list,
      "--only",
      "Transaction Type=Invoice",
      "--only",
      "Transaction Type=Credit Memo",
      ...WRITE,
    );
    t.same(await imported("QB"), ["1001 2026-01-05", "1002 2026-02-03"]);
  });

  await t.test("Stripe: times in UTC, a draft, and a void invoice", async (t) => {
    await define("WREN", "{PREFIX}-{SEQ:4}", { time_zone: "America/Los_Angeles" });
    const list = file(`id,Amount Due,Customer,Date (UTC),Due Date (UTC),Number,Paid,Status
in_3,10.00,cus_1,2026-02-03 18:00,,,false,draft
in_2,10.00,cus_2,2026-02-01 03:15,2026-03-03 03:15,WREN-0002,false,void
in_1,25.00,cus_1,2026-01-12 17:40,2026-02-11 17:40,WREN-0001,true,paid`);
    t.match((await run("import", "WREN", list)).stdout, /--void Status=void/);
    await run("import", "WREN", list, "--void", "Status=void", ...WRITE);
    t.same(await imported("WREN"), ["WREN-0001 2026-01-12", "WREN-0002 2026-01-31"]);
    t.same(await voided("WREN"), ["WREN-0002"]);
  });

  await t.test("DATEV: a line about the batch, days without a year, a row for each tax rate", async (t) => {
    for (const [prefix, head, options] of [
      ["RE", "RE-", []],
      ["DV", "", []],
      ["DN", "", ["--number-column", "Belegfeld 1"]],
    ] as const) {
      await define(prefix, `${head}{SEQ}`);
      const lines = [
        '"EXTF";700;21;"Buchungsstapel";13;20260203101500000;;"RE";"";"";1001;456;20250701;4;20251201;20260131;"Erlöse";"";1;0;0;"EUR"',
        "Umsatz (ohne Soll/Haben-Kz);Soll/Haben-Kennzeichen;Konto;Gegenkonto (ohne BU-Schlüssel);Belegdatum;Belegfeld 1;Belegfeld 2;Buchungstext",
        `119,00;"S";10001;8400;3012;"${head}41";"290126";"Müller"`,
        `10,70;"S";10001;8300;3012;"${head}41";"290126";"Müller"`,
        `238,00;"S";10002;8400;501;"${head}42";"";"Weiß"`,
      ];
      const list = file(Buffer.from(lines.join("\r\n"), "latin1"));
      await run("import", prefix, list, ...options, ...WRITE);
      t.same(await imported(prefix), [`${head}41 2025-12-30`, `${head}42 2026-01-05`]);
      t.match(await run("reconcile", prefix, list, ...options), { code: 0 });
    }
  });
});
