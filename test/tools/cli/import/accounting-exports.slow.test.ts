import t from "tap";
import { workbook } from "../../lists/number-lists/workbook.js";
import { importFixture, WRITE } from "../harness/import-fixture.js";

// Made-up data in the export formats of real accounting programs.

/** The test replaces `@` with a prefix such as "ZOHO-", or with nothing. */
const EXPORTS = {
  ZOHO: `Invoice Date,Invoice ID,Invoice Number,Estimate Number,Invoice Status,Customer ID,Customer Name,Place of Supply,GST Identification Number (GSTIN),Due Date,PurchaseOrder,Currency Code,Exchange Rate,Item Name,SKU,HSN/SAC,Quantity,Item Price,Adjustment,Total,Last Payment Date
2026-03-02,460000000031001,@71,EST-4,Closed,460000000020001,Wren,MH,27AAAAA0000A1Z5,2026-04-01,PO-17,INR,1,Lamp,L-1,9405,2,60.00,0,120.00,2026-03-20
2026-03-14,460000000031007,@72,EST-9,Overdue,460000000020002,Birch,DL,07BBBBB0000B1Z5,2026-04-13,PO-88,USD,83,Desk,D-1,9403,1,80.00,1,81.00,`,
  WAVE: `Transaction ID,Transaction Date,Account Name,Transaction Description,Amount (One column),Debit Amount (Two Column Approach),Customer,Vendor,Invoice Number,Bill Number,Notes / Memo,Transaction Date Added,Transaction Date Last Modified,Account Group,Account Type,Account ID
1900000000000000001,2026-03-02,Accounts Receivable,Wren - 71,120.00,120.00,Wren,,@71,,,2026-03-03,2026-03-20,Asset,Receivable,1100
1900000000000000001,2026-03-02,Sales,Wren - 71 - Lamp,120.00,,Wren,,@71,,,2026-03-03,2026-03-20,Income,Income,4000
1900000000000000002,2026-03-14,Sales,Birch - 72 - Desk,80.00,,Birch,,@72,,,2026-03-15,2026-03-15,Income,Income,4000`,
  FRESH: `Client Name,Invoice #,Date Issued,Date Due,Invoice Status,Date Paid,Item Name,Rate,Quantity,Discount Percentage,Line Subtotal,Tax 1 Type,Tax 1 Amount,Line Total,Currency
Wren,@71,2026-03-02,2026-04-01,paid,2026-03-20,Lamp,60.00,2,0,120.00,GST,6.00,126.00,CAD
Birch,@72,2026-03-14,2026-04-13,sent,,Desk,80.00,1,10,72.00,HST,9.36,81.36,USD`,
  XERO: `ContactName,EmailAddress,POAddressLine1,POPostalCode,POCountry,InvoiceNumber,Reference,InvoiceDate,DueDate,PlannedDate,Total,InventoryItemCode,Description,Quantity,UnitAmount,AccountCode,TaxType,TrackingOption1,Currency,Type,Sent,Status
Wren,a@example.com,1 Elm St,6011,NZ,@71,,02/03/2026,01/04/2026,,120.0000,L1,Lamp,2.0000,60.0000,200,OUTPUT2,R1,NZD,Sales invoice,Sent,Paid
Birch,b@example.com,2 Oak St,3000,AU,@72,,14/03/2026,13/04/2026,,80.0000,D1,Desk,1.0000,80.0000,260,NONE,R2,AUD,Sales invoice,Unsent,Awaiting Payment`,
};

t.test("exports from accounting programs are either imported correctly or trigger a prompt", async (t) => {
  const { file, run, define, imported, voided } = await importFixture(t);

  await t.test(
    "imports an Odoo export that is sorted newest first and has unnumbered drafts and one row per invoice line",
    async (t) => {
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
      t.match(await run("import", "INV", list), {
        code: 2,
        stdout: /--void Status=Cancelled/,
        stderr: /--skip-others/,
      });
      await run("import", "INV", list, "--skip-others", "--void", "Status=Cancelled", ...WRITE);
      t.same(await imported("INV"), ["INV/2026/00001 2026-03-02", "INV/2026/00002 2026-03-04"]);
      t.same(await voided("INV"), ["INV/2026/00002"]);
    },
  );

  await t.test("imports an ERPNext export with row numbers, a naming series and an amended invoice", async (t) => {
    await define("SINV", "ACC-{PREFIX}-{YYYY}-{SEQ:5}", { reset_rule: "yearly" });
    const list = file(`"Sr","ID","Series","Customer","Date","Payment Due Date","Amended From","Status","Grand Total"
1,"ACC-SINV-2026-00001","ACC-SINV-.YYYY.-","Wren","13-01-2026","12-02-2026","","Paid",120.0
2,"ACC-SINV-2026-00002","ACC-SINV-.YYYY.-","Birch","02-02-2026","04-03-2026","","Cancelled",80.0
3,"ACC-SINV-2026-00002-1","ACC-SINV-.YYYY.-","Birch","03-02-2026","05-03-2026","ACC-SINV-2026-00002","Unpaid",85.0`);
    t.match(await run("import", "SINV", list), { code: 2, stdout: /line 4: ACC-SINV-2026-00002-1/ });
    await run("import", "SINV", list, "--skip-others", ...WRITE);
    t.same(await imported("SINV"), ["ACC-SINV-2026-00001 2026-01-13", "ACC-SINV-2026-00002 2026-02-02"]);
  });

  await t.test(
    "imports a QuickBooks report that has title rows and also lists numbered checks and estimates",
    async (t) => {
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
    },
  );

  await t.test("imports a Stripe export with UTC times, a draft and a void invoice", async (t) => {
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

  await t.test(
    "imports Zoho, Wave, FreshBooks and Xero exports without prompting, with or without letters in the numbers",
    async (t) => {
      for (const [program, text] of Object.entries(EXPORTS)) {
        for (const head of [`${program}-`, ""]) {
          const prefix = `${program}${head.length}`;
          await define(prefix, `${head}{SEQ}`);
          const { stderr } = await run("import", prefix, file(text.replaceAll("@", head)), ...WRITE);
          t.same([stderr, ...(await imported(prefix))], ["", `${head}71 2026-03-02`, `${head}72 2026-03-14`], prefix);
        }
      }
    },
  );

  await t.test(
    "imports a French FEC file that has three date columns and many rows before the first invoice",
    async (t) => {
      await define("FA", "{PREFIX}{SEQ:4}");
      const bank = Array.from(
        { length: 1700 },
        (_, row) => `BQ|${row + 1}|20260131|512000||RB${row}|20260130|Relevé|10,00|0,00|20260201`,
      );
      const list =
        file(`JournalCode|EcritureNum|EcritureDate|CompteNum|CompAuxNum|PieceRef|PieceDate|EcritureLib|Debit|Credit|ValidDate
${bank.join("\n")}
VE|1701|20260331|411000|C001|FA0001|20260302|Facture Wren|120,00|0,00|20260401
VE|1701|20260331|706000||FA0001|20260302|Facture Wren|0,00|120,00|20260401
VE|1702|20260331|411000|C002|FA0002|20260314|Facture Birch|60,00|0,00|20260401`);
      await run("import", "FA", list, "--skip-others", ...WRITE);
      t.same(await imported("FA"), ["FA0001 2026-03-02", "FA0002 2026-03-14"]);
    },
  );

  await t.test(
    "imports a DATEV file with a batch header, dates without a year, and one row per tax rate",
    async (t) => {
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
    },
  );
});
